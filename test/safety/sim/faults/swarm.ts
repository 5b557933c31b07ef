import { familyKinds } from './faults.ts';
import type { Scenario } from '../world.ts';
import { drawMaxSyncMs } from '../node/slow-sync.ts';
import { Prng } from '../prng.ts';
import { scenarios } from '../scenarios.ts';
import type { ApproverKind } from '../setup.ts';
import type { PlannedOutage, RunOptions } from '../simulate.ts';

/**
 * Swarm testing: the seed determines the scenario, the policy, the approvers, the chance of each
 * kind of fault, an outage of a service, a failure after the recovery, and the speed of the disks.
 */

const answerers: readonly ApproverKind[] = [
  'honest',
  'late',
  'double',
  'stranger',
  'self',
  'denier',
];

const drawEvidence = (random: Prng, scenario: Scenario): readonly string[] => {
  const extra = ['lapsed', 'attested'].filter(
    (kind) => !scenario.evidence.includes(kind) && random.chance(0.3),
  );
  const all = [...scenario.evidence, ...extra];
  const fewer = all.filter(() => random.chance(0.9));
  return fewer.length === 0 ? all : fewer;
};

const outageServices = ['dynamo', 'kms', 'ssm', 'ec2', 'sfn', 'lambda', 'vantage east'] as const;
const outageStates = ['Assess', 'TakeTerm', 'Fence', 'ReleaseKey', 'Verify', 'Settle', 'Rejoin'];

/** Most of these outlast the retries of the workflow. */
export const drawOutage = (random: Prng): PlannedOutage => ({
  service: random.chance(0.25) ? 'dynamo' : random.pick(outageServices),
  kind: random.pick(['down', 'errors', 'brownout'] as const),
  state: random.pick(outageStates),
  lengthMs: Math.round(random.between(20_000, 130_000)),
});

export const drawChances = (random: Prng): Record<string, number> => {
  const chances: Record<string, number> = {};
  for (const [family, kinds] of Object.entries(familyKinds)) {
    const scale = family === 'sdk' ? 0.02 : family === 'task' ? 0.06 : 0.03;
    for (const kind of kinds) {
      if (random.chance(0.35)) chances[`${family}.${kind}`] = scale * random.next() ** 2 * 4;
    }
  }
  return chances;
};

/** A different stream from the run's own, which starts from the same seed. */
const planStream = 0x5eed;

export const swarmOptions = (seed: number): RunOptions => {
  const random = new Prng(seed + planStream * 2 ** 32);
  const first = random.pick(scenarios);
  // The long scenario costs as much as five others.
  const scenario = first.name === 'drifting' && random.chance(0.7) ? random.pick(scenarios) : first;
  const chances = drawChances(random);
  const evidence = drawEvidence(random, scenario);
  const drawn: Scenario = {
    ...scenario,
    mode: random.chance(0.7) ? scenario.mode : random.pick(['auto', 'approve'] as const),
    evidence,
    hold: !evidence.includes('lapsed') && (scenario.hold || random.chance(0.6)),
    power: random.chance(0.8) ? scenario.power : !scenario.power,
    nodes: random.chance(0.8) ? scenario.nodes : 3,
    attests: scenario.attests || random.chance(0.3),
    liar: scenario.liar || random.chance(0.15),
    clocks: random.chance(0.8) ? scenario.clocks : 'worst',
    answerers: random.chance(0.6) ? scenario.answerers : answerers.filter(() => random.chance(0.4)),
  };
  // The long scenario is too costly to watch throughout, or to run twice.
  if (scenario.name === 'drifting') return { seed, scenario: drawn, chances };
  return {
    seed,
    scenario: {
      ...drawn,
      powerOn: random.chance(0.4),
      ...(random.chance(0.2) && { nextFailure: random.pick(['killNode', 'crash'] as const) }),
    },
    chances,
    watched: random.chance(0.25),
    ...(random.chance(0.25) && { outage: drawOutage(random) }),
    unidentified: random.chance(0.5),
    switches: { maxSyncMs: drawMaxSyncMs(random) },
  };
};
