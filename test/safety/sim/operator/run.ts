import { homeVantage } from '../../../../core/watch/shard.ts';
import { Chain } from '../chain.ts';
import { familyKinds, Faults } from '../faults/faults.ts';
import type { Outcome } from '../simulate.ts';
import type { Machine } from '../node/machine.ts';
import { Prng } from '../prng.ts';
import { Scheduler } from '../scheduler.ts';
import { Wire } from '../cloud/network.ts';
import { Checker } from './checker.ts';
import { prepareApply, prepareGate, prepareSeal, type Target } from './commands.ts';
import { Excursion } from './excursion.ts';
import { comeBack, wander } from './excursion-steps.ts';
import { firstKey } from './keys.ts';
import { Operator, type CommandCounts } from './operator.ts';
import { drawOutages } from './outages.ts';
import { requireRecovery } from './recovery.ts';
import { inSandbox } from './sandbox.ts';
import { Stack, type Shared } from './stack.ts';
import { firstId, secondId, watchedKey, type Policy } from './validators.ts';

/**
 * One operator run: two stacks on one chain. One validator is enrolled and signs. Then commands,
 * outages and faults are drawn from the seed. Baton must then recover by itself, and in the end every machine returns.
 * In some runs the operator instead takes that validator out of Baton and back: see excursion.ts.
 */

export interface OperatorOutcome extends Outcome {
  readonly commands: CommandCounts;
}

const steps = 18;
const maxWorkMs = 240_000;
const firstSignatureMs = 40_000;
/** Long enough for a returned machine to read its lease and sign. */
const aftermathMs = 12_000;

const maxExcursionMs = 3_600_000;

export const isExcursion = (seed: number): boolean => seed % 4 === 0;

const drawPolicy = (random: Prng, chances: { systemd: number; hold: number }): Policy => {
  const kind = random.chance(chances.systemd) ? 'systemd' : 'cometbft';
  const onControlPlaneLoss = random.chance(chances.hold) ? 'hold' : 'stop';
  // A lapsed lease proves nothing about a daemon that keeps signing while its guard is frozen.
  const mayLapse = kind === 'cometbft' && onControlPlaneLoss === 'stop';
  const optional = ['stopped', 'powered-off', 'attested', ...(mayLapse ? ['lapsed'] : [])];
  const evidence = ['relinquished', ...optional.filter(() => random.chance(0.5))];
  const mode = random.chance(0.8) ? 'auto' : 'approve';
  return { kind, mode, evidence, power: evidence.includes('powered-off'), onControlPlaneLoss };
};

/** Rarer than in the other runs, or few chains of commands would get through. */
const drawFaultChances = (random: Prng): Record<string, number> =>
  Object.fromEntries(
    (['sdk', 'task'] as const).flatMap((family) =>
      familyKinds[family]
        .filter(() => random.chance(0.25))
        .map((kind) => [`${family}.${kind}`, 0.015 * random.next() ** 2]),
    ),
  );

const createShared = (seed: number, random: Prng, folder: string, lines: string[]): Shared => {
  const scheduler = new Scheduler();
  const faults = new Faults({ planned: [], chances: drawFaultChances(random), random });
  const wire = new Wire({ scheduler, random, faults });
  const machines: Machine[] = [];
  const log = (message: string): void => {
    const line = message.replaceAll(folder, '.');
    scheduler.mix(line);
    lines.push(`${(scheduler.nowMs / 1_000).toFixed(3)} s  ${line}`);
  };
  const chain = new Chain({
    scheduler,
    random,
    wire,
    machines: () => machines,
    maxViewLag: 1,
    forkChance: 0.5,
    watchedKey,
  });
  const checker = new Checker(log);
  return {
    seed,
    folder,
    scheduler,
    random,
    faults,
    wire,
    chain,
    checker,
    machines,
    custodyKeys: [],
    log,
  };
};

const enrolFirst = async (shared: Shared, target: Target): Promise<void> => {
  const installer = new Operator(shared, [target]);
  await installer.type('seal', target, prepareSeal(target, firstKey, false));
  await installer.type('apply', target, prepareApply(target, firstKey));
  if (target.custody === 'gate') {
    await installer.type('gate add', target, prepareGate(target, 'add'));
  }
};

const simulate = async (seed: number, random: Prng, folder: string): Promise<OperatorOutcome> => {
  const lines: string[] = [];
  const shared = createShared(seed, random, folder, lines);
  const { scheduler, faults, chain, checker, machines, log } = shared;
  const leaves = isExcursion(seed);
  // A daemon has no sign state to export.
  const policy = drawPolicy(
    random,
    leaves ? { systemd: 0, hold: 0.5 } : { systemd: 0.35, hold: 0.15 },
  );
  const [oldStack, newStack] = [new Stack('old', shared), new Stack('new', shared)];
  const stacks = [oldStack, newStack];
  const hasActiveActive =
    !leaves &&
    policy.kind === 'cometbft' &&
    policy.onControlPlaneLoss === 'stop' &&
    random.chance(0.25);
  const isMigration = random.chance(0.7);
  const createTarget = (stack: Stack, otherStack: Stack, id: Target['id']): Target => {
    const custody = hasActiveActive && random.chance(0.6) ? 'gate' : 'release';
    const expectsSeal = stack === oldStack || !isMigration;
    return { stack, otherStack, id, custody, expectsSeal, policy, random, folder };
  };
  const first = createTarget(oldStack, newStack, firstId);
  const targets = [
    first,
    createTarget(oldStack, newStack, secondId),
    createTarget(newStack, oldStack, firstId),
    createTarget(newStack, oldStack, secondId),
  ];
  const operator = new Operator(shared, targets);
  const runFor = (lengthMs: number, isOver: () => boolean): Promise<boolean> =>
    scheduler.run(scheduler.nowMs + lengthMs, isOver, () => {
      checker.checkSigners(machines);
    });

  /** @returns false if the time ran out first. */
  const runWork = (lengthMs: number, work: Promise<void>): Promise<boolean> => {
    let isDone = false;
    void work.then(() => {
      isDone = true;
    });
    return runFor(lengthMs, () => isDone || checker.isUnsafe);
  };

  log(`Policy: ${JSON.stringify(policy)}`);
  faults.enabled = false;
  chain.start();
  void enrolFirst(shared, first);
  if (!(await runFor(firstSignatureMs, () => checker.signatures > 0))) {
    checker.violateLiveness('the first validator never signed');
  }

  if (random.chance(0.3)) {
    log('An earlier release enrolled it, so its key has no claim.');
    oldStack.dropKeyClaims();
  }
  faults.enabled = true;
  if (!leaves && policy.kind === 'cometbft' && random.chance(0.15)) {
    log('The chain needs key-a from now on.');
    chain.requireValidator();
  }
  if (random.chance(0.15)) {
    for (const vantage of [homeVantage, 'west']) oldStack.startWatch(vantage);
  }
  // Only an enrolled validator can leave.
  if (leaves && oldStack.lease(firstId)) {
    const excursion = new Excursion(shared, operator, first);
    const work = wander(excursion).then(() => comeBack(excursion));
    if (!(await runWork(maxExcursionMs, work)))
      checker.violateLiveness('the operator never came back');
  } else {
    drawOutages(shared, random.pick([8_000, 25_000, 80_000]));
    await runWork(maxWorkMs, operator.work(steps));
  }

  log('The faults end.');
  faults.enabled = false;
  for (const machine of machines) machine.endFaults();
  const liveness = await requireRecovery(shared, stacks, folder);
  if (leaves && checker.violations.length === 0 && liveness[0]?.result !== 'recovered') {
    checker.violateLiveness('the validator does not sign under Baton again');
  }

  log('Every machine is repaired.');
  for (const machine of machines) machine.heal();
  await runFor(aftermathMs, () => false);
  scheduler.end();
  return {
    violations: checker.violations,
    verdict: checker.verdict,
    hash: scheduler.hash,
    events: scheduler.events,
    virtualMs: scheduler.nowMs,
    lines,
    seen: faults.seen,
    struck: faults.struck,
    ends: stacks.flatMap(({ states }) =>
      [...states.executions.values()].map(({ status, error }) => error || status),
    ),
    signatures: checker.signatures,
    liveness,
    commands: operator.counts,
  };
};

export const runOperator = (seed: number): Promise<OperatorOutcome> => {
  const random = new Prng(seed);
  return inSandbox(random, (folder) => simulate(seed, random, folder));
};
