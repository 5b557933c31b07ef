import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BatonError } from '../../../../../core/errors.ts';
import { providerKinds } from '../../../../support/power/providers.ts';
import { Prng } from '../../prng.ts';
import { memberModels } from '../models.ts';
import type { DriverModel, Network } from '../network.ts';
import { listSetups, type Plan } from '../plan.ts';
import { buildFile, parseFile } from '../validators-file.ts';

/** Draws a set-up. The real parser of validators.yaml decides which ones a chain can have. */

export type SetUp = Pick<
  Plan,
  'nodes' | 'policy' | 'evidence' | 'timing' | 'hosting' | 'setup' | 'arrangement'
>;

const maxDraws = 1_000;
/** The lapse of the longer two outlasts the default `fenceDeadlineMs`. */
const longLeasesMs = [60_000, 120_000, 300_000];

const chains = new Map<DriverModel, Network['chain']>();

/** `chain` in validators.yaml, which only a model's network knows. */
const getChainSettings = (model: DriverModel): Network['chain'] => {
  const known = chains.get(model);
  if (known) return known;
  const folder = mkdtempSync(join(tmpdir(), 'baton-sim-'));
  try {
    const { chain } = model.createNetwork(folder, new Prng(0));
    chains.set(model, chain);
    return chain;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
};

export const isAccepted = (model: DriverModel, setUp: SetUp): boolean => {
  try {
    parseFile(buildFile({ ...setUp, model }, getChainSettings(model)));
    return true;
  } catch (error) {
    if (error instanceof BatonError) return false;
    throw error;
  }
};

const drawEvidence = (random: Prng): string[] => {
  const chances = {
    relinquished: 0.9,
    stopped: 0.9,
    'powered-off': 0.8,
    lapsed: 0.75,
    attested: 0.6,
  };
  return Object.entries(chances).flatMap(([kind, chance]) => (random.chance(chance) ? kind : []));
};

/** Only a run that begins before Baton can enrol members. A run with a lease sometimes does too. */
const drawArrangement = (model: DriverModel, random: Prng): Pick<SetUp, 'arrangement'> => {
  if (Object.values(memberModels).includes(model)) return { arrangement: 'active-active' };
  if (!random.chance(0.2)) return {};
  return { arrangement: model.hasDistinctKeys ? 'stash' : 'standby' };
};

const drawAny = (model: DriverModel, random: Prng): SetUp => ({
  ...drawArrangement(model, random),
  nodes: random.pick([1, 2, 2, 2, 3, 3] as const),
  // The parser refuses `hold` with `lapsed`, and `ask` with one node.
  policy: random.pick(['hold', 'hold', 'stop', 'ask', 'ask'] as const),
  evidence: drawEvidence(random),
  hosting: random.pick(['ec2', 'ec2', 'unswitched', 'unswitched', random.pick(providerKinds)]),
  setup: random.pick(listSetups(model)),
  ...(random.chance(0.15) && { timing: { leaseMs: random.pick(longLeasesMs) } }),
});

export const drawSetUp = (model: DriverModel, random: Prng): SetUp => {
  for (let draws = 0; draws < maxDraws; draws += 1) {
    const setUp = drawAny(model, random);
    if (isAccepted(model, setUp)) return setUp;
  }
  throw new Error(`Baton accepts no set-up for ${model.kind}`);
};
