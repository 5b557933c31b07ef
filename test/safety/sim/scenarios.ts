import { amber } from '../../support/core.ts';
import { suspectAfter } from './breaker.ts';
import { restoreAfter } from './restore.ts';
import type { ApproverKind } from './setup.ts';
import type { Scenario } from './world.ts';

/**
 * The scenarios: each has a policy, an initial fault, a trigger for the failover, and approvers.
 */

const base = ['relinquished', 'stopped', 'powered-off'];

/** Any earlier, Assess's own probe may still find the holder's last signature, and refuse. */
const confirmedOutageMs = 9_000;

const common = {
  mode: 'auto' as const,
  evidence: base,
  power: true,
  nodes: 2 as const,
  answerers: ['honest'] as readonly ApproverKind[],
  attests: false,
  timing: {},
  clocks: 'drawn' as const,
  hold: false,
  liar: false,
};

export const scenarios: readonly Scenario[] = [
  {
    ...common,
    name: 'switchover',
    mode: 'approve',
    begin: (world) => {
      world.startByOperator('switchover', 100);
    },
  },
  {
    ...common,
    name: 'crash',
    begin: (world) => {
      world.machine(amber).killNode(1e9);
      world.startByVerdict(7_000);
    },
  },
  {
    ...common,
    name: 'freeze',
    begin: (world) => {
      world.machine(amber).freeze(27_000);
      world.startByVerdict(confirmedOutageMs);
    },
  },
  {
    ...common,
    name: 'cutoff',
    power: false,
    evidence: [...base, 'lapsed'],
    begin: (world) => {
      world.injectFault(amber, 'cutAws', 40_000);
      world.startByOperator('failover', 1_500);
    },
  },
  {
    ...common,
    name: 'drifting',
    power: false,
    evidence: ['relinquished', 'lapsed'],
    timing: { leaseMs: 160_000, fenceDeadlineMs: 200_000 },
    clocks: 'worst',
    begin: (world) => {
      world.injectFault(amber, 'cutAws', 240_000);
      world.startByOperator('failover', 100);
    },
  },
  {
    ...common,
    name: 'zombie',
    power: false,
    evidence: [...base, 'lapsed'],
    begin: (world) => {
      world.machine(amber).freeze(18_000);
      world.startByVerdict(confirmedOutageMs);
    },
  },
  {
    ...common,
    name: 'unreachable',
    mode: 'approve',
    power: false,
    evidence: [...base, 'attested'],
    attests: true,
    hold: true,
    answerers: ['stranger', 'self', 'double'],
    begin: (world) => {
      world.injectFault(amber, 'cutAws', 90_000);
      world.startByOperator('failover', 500);
    },
  },
  {
    ...common,
    name: 'lost',
    power: false,
    begin: (world) => {
      world.machine(amber).freeze(62_000);
      world.startByVerdict(confirmedOutageMs);
    },
  },
  {
    ...common,
    name: 'reboot',
    nodes: 3,
    liar: true,
    begin: (world) => {
      // It is silent for long enough that Assess agrees, and is back while it is being fenced.
      world.machine(amber).killNode(6_000);
      world.scheduler.after(5_000, 'reboot', () => world.injectFault(amber, 'reboot', 0));
      world.startByVerdict(confirmedOutageMs);
    },
  },
  {
    ...common,
    name: 'two',
    nodes: 3,
    begin: (world) => {
      world.machine(amber).killNode(1e9);
      world.startByVerdict(7_000);
      world.startByVerdict(7_200);
      world.startByOperator('failover', 8_000);
    },
  },
  {
    ...common,
    name: 'watched',
    begin: (world) => {
      world.machine(amber).killNode(1e9);
      world.startWatch('home', 0);
      world.startWatch('away', 700);
    },
  },
  {
    ...common,
    name: 'cloned',
    power: false,
    begin: (world) => {
      world.copyMachine(amber);
      world.scheduler.after(6_000, 'fault', () => {
        world.injectFault(amber, 'cutAws', 60_000);
      });
      world.startByOperator('failover', 32_000);
    },
  },
  {
    ...common,
    name: 'frozen',
    evidence: ['stopped', 'powered-off', 'lapsed'],
    timing: { powerOffAfterMs: 14_000 },
    begin: (world) => {
      world.machine(amber).freeze(40_000);
      // The seeds spread evenly over the move. The exhaustive search's seed 1 falls into the fence.
      suspectAfter(world, (world.seed * 9_889) % 16_000);
      world.startByVerdict(7_000);
      world.startByOperator('failover', 26_000);
    },
  },
  {
    ...common,
    name: 'reinstated',
    power: false,
    evidence: ['powered-off'],
    begin: (world) => {
      world.startByOperator('failover', 100);
    },
  },
  {
    ...common,
    name: 'restored',
    begin: (world) => {
      restoreAfter(world, { copyMs: 0, restoreMs: world.random.between(500, 16_000) });
      world.startByOperator('switchover', 100);
    },
  },
  {
    ...common,
    name: 'twice',
    power: false,
    evidence: ['stopped'],
    nextFailure: 'killNode',
    begin: (world) => {
      world.startByOperator('switchover', 100);
    },
  },
  {
    ...common,
    name: 'denied',
    mode: 'approve',
    answerers: ['denier', 'late'],
    begin: (world) => {
      world.startByOperator('switchover', 100);
    },
  },
];

export const getScenario = (name: string): Scenario => {
  const found = scenarios.find((scenario) => scenario.name === name);
  if (!found) {
    throw new Error(
      `no scenario ${name}: ${scenarios.map((scenario) => scenario.name).join(', ')}`,
    );
  }
  return found;
};
