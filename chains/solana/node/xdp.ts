import { existsSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import type { StartContext } from '../../interface/node/hand-over.ts';
import type { Invocation, Obstacle } from '../../interface/node/launch.ts';
import { isAgave } from './start-settings.ts';

/** A release of agave that knows `--no-xdp` uses XDP by default, and exits if it may not. */

const timeoutMs = 30_000;

const listRequired = ({ args }: Invocation): string[] => [
  ...['CAP_NET_ADMIN', 'CAP_NET_RAW'],
  ...(args.some((arg) => arg.endsWith('-xdp-zero-copy')) ? ['CAP_BPF', 'CAP_PERFMON'] : []),
];

const findProgram = ({ args: [name = ''], environment, locate }: Invocation): string | undefined =>
  (name.includes('/') ? [''] : (environment['PATH'] ?? '').split(':'))
    .flatMap((folder) => locate(join(folder, name)) ?? [])
    .find(existsSync);

const listMissing = async (client: Invocation, context: StartContext): Promise<string[]> => {
  const { property, run } = context;
  const program = findProgram(client);
  const mayBeOff = client.args.some((arg) => arg === '--no-xdp' || arg.startsWith('$'));
  if (program === undefined || client.image !== null || mayBeOff) return [];
  if ((await run(['grep', '-qaF', 'no-xdp', program], { timeoutMs })).exitCode !== 0) return [];
  const allowed = await property('CapabilityBoundingSet');
  const { stdout: ofFile } = await run(['getcap', realpathSync(program)], { timeoutMs });
  const isRoot = ['', 'root', '0'].includes(await property('User'));
  const granted = isRoot ? allowed : `${await property('AmbientCapabilities')} ${ofFile}`;
  return listRequired(client).filter((name) =>
    [allowed, granted].some((names) => !names.toUpperCase().includes(name)),
  );
};

export const listXdpObstacles = async (context: StartContext): Promise<Obstacle[]> => {
  const clients = context.launch.next.filter(isAgave);
  const missing = (await Promise.all(clients.map((client) => listMissing(client, context)))).flat();
  if (missing.length === 0) return [];
  const names = [...new Set(missing)].join(' ');
  return [
    {
      cause: `agave would exit at its start, because XDP needs ${names}`,
      fix: `Add --no-xdp, or add ${names} to the unit's AmbientCapabilities and to any CapabilityBoundingSet.`,
    },
  ];
};
