import { join } from 'node:path';
import type { Context } from '../../../../cli/operations/context.ts';
import type { Admin } from '../../../../cli/operations/nodes/admin.ts';
import { minAgentVersion } from '../../../../core/guard/ssm-agent.ts';
import type { ClientMachine } from './client-machine.ts';
import type { Deployment } from './deployment.ts';

/** Models of the installer, and of the administrator's AWS services that `node remove` calls. */

const home = { account: '123456789012', region: 'us-east-1', stack: 'baton', partition: 'aws' };
const templates = join(import.meta.dirname, '../../../../infra');
const nothingInstalled = {
  arch: 'x86_64',
  hasNode: true,
  release: '',
  config: '',
  guard: 'inactive',
  unit: 'inactive',
  clientVersion: '',
  clientMark: '',
};

/** What `baton node add` does: the guard's file gets the settings of validators.yaml. */
export const install = (machine: ClientMachine, { file }: Deployment): void => {
  const { guardFile } = machine;
  const chain = { ...(guardFile['chain'] as object), ...(file.validators[0]['chain'] as object) };
  machine.guardFile = { ...guardFile, chain };
  machine.guardMasked = false;
  machine.nodeMasked = false;
  machine.startGuard();
  machine.systemd.start();
};

/** The guard's state folder stays. */
export const uninstall = (machine: ClientMachine): void => {
  machine.guardMasked = true;
  machine.nodeMasked = true;
  if (!machine.up) return;
  machine.systemd.stop();
  machine.stopGuardUnit(() => undefined);
};

/** A job runs only on a machine that reaches AWS. Stacks, roles and tags have no effect here. */
export const openAdmin = (context: Context, { world }: Deployment): Admin => {
  const getMachine = (node: string): ClientMachine => world.machine(node) as ClientMachine;
  const site = {
    ...home,
    stacks: {
      read: async () => undefined,
      deploy: async () => undefined,
      delete: async () => true,
    },
    machines: {
      find: async () => ({ stack: home.stack }),
      agentVersion: async (id: string) => (getMachine(id).reachable ? minAgentVersion : undefined),
      untag: async () => undefined,
    },
    install: {
      sendOnce: async ({ node, nonce }: { node: string; nonce: string }) => {
        uninstall(getMachine(node));
        return nonce;
      },
      result: async ({ node, commandId }: { node: string; commandId: string }) => {
        const { guard, systemd } = getMachine(node);
        if (guard || systemd.isRunning) return { outcome: 'pending' };
        return { outcome: 'done', output: { ...nothingInstalled, nonce: commandId } };
      },
    },
  };
  return {
    ...context,
    home,
    at: () => site,
    stack: { parameters: {}, outputs: { InstallBucketName: 'bucket' } },
    ejected: { folder: templates },
  } as unknown as Admin;
};
