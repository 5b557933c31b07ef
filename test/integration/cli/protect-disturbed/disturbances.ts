import { appendFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { phaseNames } from '../../../../cli/commands/protect/json.ts';
import { createSilentOutput } from '../../../../cli/operations/sandbox/enrol.ts';
import { apply } from '../../../../cli/operations/apply/apply.ts';
import { BatonError } from '../../../../core/errors.ts';
import { jo } from '../../../safety/sim/operators.ts';
import type { Prng } from '../../../safety/sim/prng.ts';
import { createHealthyStack } from '../../../support/cli/healthy-stack.ts';
import { makeKeyFromSeed } from '../../../support/core.ts';
import type { Operator } from './operator.ts';
import type { Terminal } from './terminal.ts';
import { writeWatched } from './workstation.ts';
import type { World } from './world.ts';

export interface Scene {
  readonly world: World;
  readonly terminal: Terminal;
  readonly operator: Operator;
  readonly random: Prng;
}

const lose = ({ world, random }: Scene, connections: (keyof World['lostUntilMs'])[]): void => {
  const untilMs = world.scheduler.nowMs + random.pick([1_000, 12_000, 70_000]);
  for (const connection of connections) world.lostUntilMs[connection] = untilMs;
};

/** A colleague adds a validator to the stack, while the command goes on. */
const watchAnother = async ({ world, random }: Scene): Promise<void> => {
  const number = 20 + random.int(200);
  const file = join(world.folder, 'other.yaml');
  writeWatched(file, `other-${number}`, makeKeyFromSeed(Buffer.alloc(32, number)).publicKey);
  const context = {
    ...world.stack.operators.createContext(jo),
    output: createSilentOutput(() => undefined),
    stackReader: createHealthyStack(),
  };
  try {
    await world.whileReadingFiles(apply(context, file, { yes: true }));
    world.felt.add('changed fleet');
  } catch (error) {
    // The command has changed the fleet first.
    if (!(error instanceof BatonError) || error.code !== 'PlanChanged') throw error;
  }
};

export const disturbances = {
  kill: ({ terminal }) => terminal.kill('SIGKILL'),
  'Ctrl-C': ({ terminal }) => terminal.kill('SIGINT'),
  'expired sign-in': ({ world }) => (world.isExpired = true),
  'lost SSH': (scene) => lose(scene, ['ssh']),
  'lost network': (scene) => lose(scene, ['aws', 'chain', 'ssh']),
  'edited file': ({ world }) => appendFileSync(world.file, '# A note\n'),
  'broken file': ({ world }) => appendFileSync(world.file, '[\n'),
  'lost identity': ({ world }) => rmSync(join(world.folder, 'hub-1.identity.txt'), { force: true }),
  'changed fleet': watchAnother,
  'wrong answer': ({ operator }) => (operator.errsNext = true),
  'failed installer': ({ world }) => {
    for (const { folder } of world.nodes) folder.failsHalfway = true;
  },
} satisfies Record<string, (scene: Scene) => unknown>;

export type Kind = keyof typeof disturbances;
export const kinds = Object.keys(disturbances) as Kind[];

/** Before its first heading, the command reads how far it has come. */
export const phases = ['start', ...phaseNames] as const;
export type PhaseName = (typeof phases)[number];

export const getPhase = ({ run }: Terminal): PhaseName => {
  const heading = run.lines.findLast((line) => /^\[\d\/9\]/.test(line));
  return phases[Number(heading?.[1] ?? 0)] as PhaseName;
};

/** About how many steps each takes, so that a short phase is struck as often as a long one. */
const usualSteps: Readonly<Record<PhaseName, number>> = {
  start: 300,
  describe: 30,
  add: 200,
  prepare: 80,
  fences: 30,
  seal: 40,
  'hand-over': 500,
  moves: 20,
  switchover: 100,
  'remove-key': 100,
};
const maxPerPhase = 2;

export interface Hit {
  readonly phase: PhaseName;
  readonly kind: Kind;
}

/** Strikes once, at the first step at which it is due. */
export const disturbWhen = (
  { terminal }: Scene,
  isDue: () => boolean,
  strike: () => void,
): void => {
  terminal.onStep = () => {
    if (!isDue()) return;
    terminal.onStep = () => undefined;
    strike();
  };
};

/** Strikes at random steps. @returns the hits, a list that grows. */
export const disturbAtRandom = (scene: Scene): Hit[] => {
  const { terminal, random } = scene;
  const hits: Hit[] = [];
  terminal.onStep = () => {
    const phase = getPhase(terminal);
    if (!random.chance(1.5 / usualSteps[phase])) return;
    if (hits.filter((hit) => hit.phase === phase).length === maxPerPhase) return;
    const kind = random.pick(kinds);
    hits.push({ phase, kind });
    terminal.note(kind);
    void disturbances[kind](scene);
  };
  return hits;
};
