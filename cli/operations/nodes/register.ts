import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { nodeId, type NodeId } from '../../../core/safety/ids.ts';
import { quoteForShell } from '../../io/shell.ts';
import type { SshHost } from '../ssh/host.ts';
import type { Admin } from './admin.ts';
import { entryLabel, type NodeEntry } from './entries.ts';
import { buildRegisterScript, readIdScript } from './register-script.ts';
import { machineRole } from './sites.ts';
import { pollUntil, setupFailed } from './step.ts';

/** Gives a machine outside EC2 its id. */

const registerMs = 300_000;

/** Null if the machine has no registration. */
const askForId = async (host: SshHost): Promise<NodeId | null> => {
  const output = await host.run(readIdScript, { action: 'reading the SSM registration' });
  return nodeId.safeParse(output.toString().trim()).data ?? null;
};

/**
 * Asks the machine if SSH reaches it. Otherwise only an earlier activation can show the id.
 * @returns the id, or the command that the operator must run on the machine.
 */
export const registerMachine = async (
  admin: Admin,
  entry: NodeEntry,
  host: SshHost | undefined,
): Promise<NodeId | { readonly command: string }> => {
  const site = admin.at(entry.node);
  const { machines, account, region } = site;
  const name = `${admin.home.stack}/${entryLabel(entry)}`;
  const activate = async (isKnownDead: boolean): Promise<string> => {
    const activation = await machines.activate(name, machineRole(admin, site));
    return buildRegisterScript({ activation, name, account, region, isKnownDead });
  };
  const present = host && (await askForId(host).catch(logAndReturn('Connecting', undefined)));
  if (!host || present === undefined) {
    const registered = await machines.findRegistered(name);
    return registered ?? { command: `sudo sh -ec ${quoteForShell(await activate(false))}` };
  }
  if (present !== null && (await machines.find(present))) return present;

  await host.run(await activate(true), { action: 'registering with SSM', timeoutMs: registerMs });
  const id = await askForId(host);
  if (id !== null && (await pollUntil(admin, registerMs, () => machines.find(id), Boolean)))
    return id;
  throw setupFailed(
    `${entryLabel(entry)}: it has registered, but SSM does not list it`,
    `On the machine, read /var/log/amazon/ssm/errors.log.`,
  );
};
