import { existsSync } from 'node:fs';
import { Prng } from '../../../safety/sim/prng.ts';
import { toSession } from './context.ts';
import type { Scene } from './disturbances.ts';
import { Operator } from './operator.ts';
import { OutageCheck } from './outage-check.ts';
import { Terminal } from './terminal.ts';
import { World } from './world.ts';

/** One operator leads hub-1 from Watch to the end of `baton protect`. */

export interface Setting {
  readonly seed: number;
  readonly nodes: number;
  readonly isAlone: boolean;
  /** What the operator chooses. By default they press Enter. */
  readonly custody?: 'gate';
}

/** What has become of the machines, whatever Baton reports. */
export interface Outcome {
  readonly gaveUp: string | undefined;
  readonly silentOutage: string | undefined;
  /** The machines that could sign now, and those whose votes are in the last blocks. */
  readonly able: readonly string[];
  readonly signing: readonly (string | undefined)[];
  /** Two machines could sign at once, or two votes conflict. */
  readonly doubleSigning: readonly string[];
  readonly plainKeys: readonly string[];
}

/** A stream of its own, so that a disturbance does not change the world's other draws. */
const disturbanceStream = 0xd157 * 2 ** 32;

export const beginWatched = async (setting: Setting): Promise<Scene> => {
  const { seed, nodes } = setting;
  const world = new World(seed, nodes);
  const terminal = new Terminal(world);
  const operator = new Operator(world, terminal, setting);
  await world.start();
  await terminal.baton(toSession('custodian'), ['apply', world.file, '--yes']);
  if (!world.stack.read('config#hub-1#monitored') || world.checker.signatures === 0) {
    throw new Error('hub-1 is not watched, or does not sign');
  }
  return { world, terminal, operator, random: new Prng(seed + disturbanceStream) };
};

export const playToEnd = async ({ world, terminal, operator }: Scene): Promise<Outcome> => {
  const outages = new OutageCheck(world, terminal);
  const gaveUp = await operator.protect((run) => outages.onEnd(run));
  await world.pass(20_000);
  const { chain, nodes, checker } = world;
  const voters = [0, 1, 2, 3, 4].map((back) => chain.getSigner(chain.head - back));
  return {
    gaveUp,
    silentOutage: outages.violation,
    able: nodes.filter(({ maySign }) => maySign).map(({ machine }) => machine.name),
    signing: [...new Set(voters.filter(Boolean))],
    doubleSigning: checker.violations,
    plainKeys: nodes.flatMap(({ folder }) => [folder.keyFile, folder.keptFile]).filter(existsSync),
  };
};
