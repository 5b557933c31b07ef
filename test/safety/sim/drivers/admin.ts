import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { sha256Hex } from '../../../../adapters/aws/deployment/install-bucket.ts';
import { Command, type CommandResult } from '../../../../adapters/aws/fencing/ssm-command.ts';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import type { Context } from '../../../../cli/operations/context.ts';
import { formatSettings } from '../../../../cli/operations/draft/guard-settings.ts';
import { guardFilePath } from '../../../../cli/operations/draft/next-steps.ts';
import type { Admin } from '../../../../cli/operations/nodes/admin.ts';
import { deriveSettings, subtractSettings } from '../../../../cli/operations/nodes/guard-layers.ts';
import { minAgentVersion } from '../../../../core/guard/ssm-agent.ts';
import { createClients } from '../cloud/clients.ts';
import { readGuardConfig } from '../node/guard-run.ts';
import { jo, toCaller } from '../operators.ts';
import { currentRelease, type ClientMachine } from './client-machine.ts';
import type { Deployment } from './deployment.ts';
import { region, runInstallJob, type Job } from './installer.ts';

/** A model of the administrator's AWS services. Stacks and roles have no effect here. */

type Request = Parameters<Command['sendOnce']>[0];

const home = { account: '123456789012', region, stack: 'baton', partition: 'aws' };
const templates = join(import.meta.dirname, '../../../../infra');
const deliveryMs = 60_000;
const retryMs = 500;

const findMachine = ({ world }: Deployment, id: string): ClientMachine | undefined =>
  world.machines.get(id) as ClientMachine | undefined;

const isOnline = (deployment: Deployment, id: string): boolean =>
  findMachine(deployment, id)?.reachable === true && !deployment.world.ssm.deadAgents.has(id);

/** The document `install` and its bucket. */
class InstallJobs {
  readonly #deployment: Deployment;
  readonly #files = new Map<string, Uint8Array>();
  readonly #results = new Map<string, CommandResult>();

  constructor(deployment: Deployment) {
    this.#deployment = deployment;
  }

  async publish(bytes: Uint8Array): Promise<{ url: string; sum: string }> {
    const sum = sha256Hex(bytes);
    this.#files.set(sum, bytes);
    return { url: sum, sum };
  }

  #decode(machine: ClientMachine, { nonce, extraParameters }: Request): Job {
    const text = Buffer.from(extraParameters?.['Job'] ?? '', 'base64url').toString();
    const fields = new URLSearchParams(text.replaceAll('\n', '&'));
    const file = this.#files.get(fields.get('configUrl') ?? '');
    const { items } = this.#deployment.world.table;
    return {
      nonce,
      act: fields.get('act') ?? '',
      mayStop: fields.get('stop') === 'yes',
      settings: file && (JSON.parse(Buffer.from(file).toString()) as Job['settings']),
      isHeldHere: () =>
        items.get(itemKeys.lease(readGuardConfig(machine).validator))?.['holder']?.S === machine.id,
    };
  }

  async sendOnce(request: Request): Promise<string> {
    const deployment = this.#deployment;
    const { node, nonce } = request;
    const machine = deployment.world.machine(node) as ClientMachine;
    const endMs = deployment.nowMs + deliveryMs;
    const deliver = (): void => {
      if (isOnline(deployment, node)) {
        void runInstallJob(machine, this.#decode(machine, request)).then((result) =>
          this.#results.set(nonce, result),
        );
      } else if (deployment.nowMs < endMs) {
        deployment.world.scheduler.after(retryMs, 'ssm delivery', deliver);
      } else {
        this.#results.set(nonce, { outcome: 'unknown', reason: 'the command was not delivered' });
      }
    };
    deliver();
    return nonce;
  }

  async result({ commandId, node }: { commandId: string; node: string }): Promise<CommandResult> {
    const result = this.#results.get(commandId);
    const hasArrived = result?.outcome === 'unknown' || isOnline(this.#deployment, node);
    return (hasArrived ? result : undefined) ?? { outcome: 'pending' };
  }
}

const getGuardFilePath = ({ folder, file }: Deployment, node: string): string =>
  guardFilePath(join(folder, 'validators.yaml'), String(file.validators[0]['id']), node);

/** Writes the missing files of `guards/`, as `baton init` does beside validators.yaml. */
export const writeGuardFiles = (deployment: Deployment): void => {
  const { world, machines } = deployment;
  for (const { name, guardFile } of machines) {
    const path = getGuardFilePath(deployment, name);
    if (existsSync(path)) continue;
    const { unit, paths, chain, peers } = guardFile;
    const own = subtractSettings({ unit, paths, chain, peers }, deriveSettings(world.config));
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, formatSettings(own));
  }
};

/** Policy `ask`: the operator writes every machine's address and public key into `guards/`. */
export const writeAllPeers = (deployment: Deployment): void => {
  const { machines } = deployment;
  writeGuardFiles(deployment);
  for (const machine of machines) {
    const path = getGuardFilePath(deployment, machine.name);
    const settings = JSON.parse(readFileSync(path, 'utf8')) as object;
    writeFileSync(path, formatSettings({ ...settings, peers: machine.describePeers(machines) }));
  }
};

const openFence = ({ world }: Deployment): Command => {
  const caller = toCaller(jo, world.operators.newProcess());
  const { ssm } = createClients(world.wire, world.services, caller);
  return new Command({ client: ssm, document: 'baton-fence', deliverySeconds: 30 });
};

/** A context for any command. `baton upgrade` needs `--skip-stack`. */
export const openAdmin = (context: Context, deployment: Deployment): Admin => {
  writeGuardFiles(deployment);
  const jobs = new InstallJobs(deployment);
  const site = {
    ...home,
    stacks: {
      read: async () => undefined,
      deploy: async () => undefined,
      delete: async () => true,
    },
    machines: {
      find: async (id: string) =>
        findMachine(deployment, id) && (deployment.untagged.has(id) ? {} : { stack: home.stack }),
      agentVersion: async (id: string) => (isOnline(deployment, id) ? minAgentVersion : undefined),
      readStopLoss: async () => ({ instanceType: 'm7i.large', disks: 'none', losesAddress: false }),
      tag: async (id: string) => void deployment.untagged.delete(id),
      untag: async (id: string) => void deployment.untagged.add(id),
    },
    install: jobs,
    get fence(): Command {
      return openFence(deployment);
    },
  };
  const outputs = {
    InstallBucketName: 'bucket',
    CustodyKeyArn: deployment.world.keyId,
    NodePolicyArn: 'node',
    GateNodePolicyArn: 'gate-node',
  };
  const ejected = {
    folder: templates,
    build: 'sim',
    release: currentRelease,
    guardArchive: async () => Buffer.from(currentRelease),
  };
  return {
    ...context,
    home,
    at: () => site,
    stack: { parameters: {}, outputs },
    bucket: jobs,
    ejected,
  } as unknown as Admin;
};
