import type { Lease } from '../../../../core/safety/lease.ts';
import { monotonicMs } from '../../../../core/safety/time.ts';
import type { Model, Step } from '../explorer.ts';
import { nodeNames, timing } from '../fence/world.ts';
import { Codes, intern, replaceAt } from '../intern.ts';
import { leaseSteps, nodeSteps, encodeReport } from './steps.ts';
import {
  canSign,
  newWorld,
  getTiming,
  type PendingRound,
  type AskScope,
  type AskWorld,
  type Node,
} from './world.ts';

/** The passage of time, and the encoding of states. */

/** Drops a round that can no longer extend a deadline. */
const ageRound = (pending: PendingRound | null, ticks: number): PendingRound | null => {
  if (!pending) return null;
  const sentMs = monotonicMs(pending.round.sentMs - ticks);
  return sentMs + timing.leaseMs <= 0 ? null : { ...pending, round: { ...pending.round, sentMs } };
};

const ageNode = (node: Node, ticks: { rule: number; promise: number }): Node => {
  const { deadlineMs } = node.hold;
  const left = deadlineMs === null ? null : monotonicMs(Math.max(0, deadlineMs - ticks.rule));
  const untilMs = monotonicMs(Math.max(0, (node.promises?.untilMs ?? 0) - ticks.promise));
  return {
    ...node,
    hold: deadlineMs === left ? node.hold : { ...node.hold, deadlineMs: left },
    slack: left === 0 ? 0 : node.slack,
    asking: ageRound(node.asking, ticks.rule),
    promises: node.promises && { untilMs },
    haste: untilMs === 0 ? 0 : node.haste - (ticks.promise - 1),
  };
};

/** A tick that the holder's clock misses. Every open time window must still have slack for it. */
const skipTick = (node: Node, scope: AskScope): Node | null => {
  const held = (node.hold.deadlineMs ?? 0) > 0;
  const unbounded = scope.broken === 'clock';
  if (!held && !node.asking) return null;
  if (!unbounded && ((held && node.slack === 0) || node.asking?.slack === 0)) return null;
  const slackUsed = unbounded ? 0 : 1;
  const after = ageNode(node, { rule: 0, promise: 1 });
  return {
    ...after,
    slack: held ? node.slack - slackUsed : 0,
    asking: after.asking && { ...after.asking, slack: after.asking.slack - slackUsed },
  };
};

const advanceWait = (
  world: AskWorld,
  scope: AskScope,
  ticks: number,
): Pick<AskWorld, 'waitedMs' | 'haste'> => {
  if (world.lease.phase !== 'FENCING') return { waitedMs: 0, haste: 0 };
  const { lapsedMs } = getTiming(scope);
  const waitedMs = Math.min(lapsedMs, world.waitedMs + ticks);
  return { waitedMs, haste: waitedMs === lapsedMs ? 0 : world.haste - (ticks - 1) };
};

const tickSteps = (world: AskWorld, scope: AskScope): Step<AskWorld>[] => {
  const nodes = world.nodes.map((node) => ageNode(node, { rule: 1, promise: 1 }));
  const normalTick: AskWorld = { ...world, nodes, ...advanceWait(world, scope, 1) };
  const steps: Step<AskWorld>[] = [{ describe: () => 'A tick passes.', to: normalTick }];
  if (world.odd >= scope.odd) return steps;
  const odd = world.odd + 1;
  for (const [index, node] of world.nodes.entries()) {
    const name = nodeNames[index] ?? '';
    const slow = skipTick(node, scope);
    if (slow) {
      steps.push({
        describe: () => `A tick passes, which the slow clock of ${name} does not count.`,
        to: { ...normalTick, odd, nodes: replaceAt(nodes, index, slow) },
      });
    }
    if (node.haste > 0 && (node.promises?.untilMs ?? 0) > 0) {
      steps.push({
        describe: () => `A tick passes, which the fast clock of ${name} counts twice.`,
        to: {
          ...normalTick,
          odd,
          nodes: replaceAt(nodes, index, ageNode(node, { rule: 1, promise: 2 })),
        },
      });
    }
  }
  if (world.haste > 0 && world.lease.phase === 'FENCING') {
    steps.push({
      describe: () => 'A tick passes, which the clock of the failover counts twice.',
      to: { ...normalTick, odd, ...advanceWait(world, scope, 2) },
    });
  }
  return steps;
};

const encodeLease = intern(({ term, holder, phase, candidate, releasedTerm }: Lease) => [
  term,
  holder,
  phase,
  candidate,
  releasedTerm,
]);

const encodeRound = ({ round, slack, given }: PendingRound): string =>
  [round.term, round.sentMs, slack, given.map((response) => (response ? 1 : 0)).join('')].join('/');

const encodeNode = intern((node: Node) => [
  node.hold.node,
  node.up,
  node.hold.highestTermSeen,
  node.hold.relinquished,
  node.hold.term,
  node.hold.deadlineMs,
  node.slack,
  node.gate,
  node.owed,
  node.asking ? encodeRound(node.asking) : '',
  node.promises?.untilMs,
  node.haste,
  encodeReport(node.report),
  node.wrote,
  node.posted ? encodeReport(node.posted) : '',
  node.late ? encodeReport(node.late) : '',
  node.glimpse,
]);

export const askModel = (name: string, scope: AskScope): Model<AskWorld> => {
  const nodes = new Codes<Node>(encodeNode);
  const leases = new Codes<Lease>(encodeLease);
  return {
    name,
    initial: newWorld(scope),
    steps: (world) => {
      nodes.base(world.nodes);
      leases.base([world.lease]);
      return [
        ...world.nodes.flatMap((_, index) => nodeSteps(world, scope, index)),
        ...leaseSteps(world, scope),
        ...tickSteps(world, scope),
      ];
    },
    wrong: (world) => {
      const signers = world.nodes.flatMap((node, index) =>
        canSign(node) ? [nodeNames[index] ?? ''] : [],
      );
      return signers.length > 1 ? `${signers.join(' and ')} can both sign.` : null;
    },
    encode: (world) =>
      `${leases.of([world.lease])}${nodes.of(world.nodes)}${world.proof?.kind.charAt(0) ?? '-'}${world.waitedMs}${world.haste}${world.deaths}${world.odd}`,
  };
};
