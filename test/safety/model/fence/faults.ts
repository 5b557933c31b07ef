import { monotonicMs } from '../../../../core/safety/time.ts';
import { t } from '../../../support/core.ts';
import type { StepKind, Step } from '../explorer.ts';
import { replaceAt } from '../intern.ts';
import { adopt, loseGuard, start } from './guard.ts';
import {
  lapsedMs,
  nodeNames,
  isTimed,
  timing,
  type Execution,
  type Node,
  type Read,
  type Scope,
  type World,
} from './world.ts';

/**
 * Spontaneous faults, and the passage of time. A partition needs no step of its own: it is a read
 * or a write that never arrives.
 */

/** A read this old grants no right to sign, so all greater ages are equivalent. */
const oldestMs = timing.leaseMs;

const ageRead = (read: Read): Read =>
  read.ageMs + 1 >= oldestMs
    ? { ...read, ageMs: oldestMs, slack: 0 }
    : { ...read, ageMs: read.ageMs + 1 };

const ageNode = (node: Node): Node => {
  const { deadlineMs } = node.hold;
  if (deadlineMs === null && node.reads.length === 0) return node;
  const left = deadlineMs === null ? null : monotonicMs(Math.max(0, deadlineMs - 1));
  return {
    ...node,
    hold: { ...node.hold, deadlineMs: left },
    slack: left === 0 ? 0 : node.slack,
    reads: node.reads.map(ageRead),
  };
};

/** A tick that this node's clock misses. Every open time window must still have slack for it. */
const skipTick = (node: Node, scope: Scope): Node | null => {
  if (scope.broken.includes('lapsed-clock')) return node;
  const held = (node.hold.deadlineMs ?? 0) > 0;
  const recentReads = node.reads.filter(({ ageMs }) => ageMs < oldestMs);
  if (!held && recentReads.length === 0) return null;
  if ((held && node.slack === 0) || recentReads.some(({ slack }) => slack === 0)) return null;
  return {
    ...node,
    slack: held ? node.slack - 1 : 0,
    reads: node.reads.map((read) =>
      read.ageMs < oldestMs ? { ...read, slack: read.slack - 1 } : read,
    ),
  };
};

/** A running guard stops its daemon in time, so time does not advance until it has. */
const mustStopFirst = (node: Node, scope: Scope): boolean =>
  scope.driver === 'daemon' &&
  scope.armed &&
  node.on &&
  node.up &&
  !node.frozen &&
  node.gate !== null &&
  (node.stopping || node.hold.deadlineMs === null || node.hold.deadlineMs <= 0);

const advanceWait = (execution: Execution): Execution =>
  execution.at === 'Fence' && execution.waitedMs < lapsedMs ? addWaited(execution, 1) : execution;

// Once the wait is long enough, further ticks make no difference.
const addWaited = (execution: Execution, ticks: number): Execution => {
  const waitedMs = Math.min(lapsedMs, execution.waitedMs + ticks);
  return {
    ...execution,
    waitedMs,
    haste: waitedMs === lapsedMs ? 0 : execution.haste - (ticks - 1),
  };
};

const tickSteps = (world: World, scope: Scope): Step<World>[] => {
  if (!isTimed(scope) || world.nodes.some((node) => mustStopFirst(node, scope))) return [];
  const executions = world.executions.map(advanceWait);
  const agedNodes = world.nodes.map(ageNode);
  const steps: Step<World>[] = [
    {
      describe: () => 'A tick passes.',
      to: { ...world, nodes: agedNodes, executions },
      kind: 'trouble',
    },
  ];
  for (const [index, node] of world.nodes.entries()) {
    const slow = skipTick(node, scope);
    if (slow) {
      steps.push({
        describe: () =>
          `A tick passes, which the slow clock of ${nodeNames[index] ?? ''} does not count.`,
        to: { ...world, nodes: replaceAt(agedNodes, index, slow), executions },
        kind: 'trouble',
      });
    }
  }
  for (const [slot, execution] of world.executions.entries()) {
    if (execution.at !== 'Fence' || execution.haste === 0) continue;
    steps.push({
      describe: () =>
        `A tick passes, which a fast clock counts twice for execution ${execution.claim}.`,
      to: {
        ...world,
        nodes: agedNodes,
        executions: replaceAt(executions, slot, addWaited(execution, 2)),
      },
      kind: 'trouble',
    });
  }
  return steps;
};

/** A tick that every clock counts. */
export const tick = (world: World, scope: Scope): World => tickSteps(world, scope)[0]?.to ?? world;

export const faultSteps = (world: World, scope: Scope): Step<World>[] => {
  const steps = tickSteps(world, scope);
  for (const [index, node] of world.nodes.entries()) {
    const name = nodeNames[index] ?? '';
    const add = (description: string, after: Node, kind: StepKind = 'itself'): void => {
      steps.push({
        describe: () => description,
        to: { ...world, nodes: replaceAt(world.nodes, index, after) },
        kind,
      });
    };
    if (!node.on) continue;
    // A frozen machine is one that takes no step. Freezing needs its own step only where a running
    // machine would have to act in time.
    const freezes = scope.driver === 'daemon' && isTimed(scope);
    if (node.frozen) add(`${name} thaws.`, { ...node, frozen: false });
    else if (freezes) add(`${name} freezes.`, { ...node, frozen: true }, 'trouble');
    if (node.up && !node.frozen && !scope.calm) {
      add(`The guard of ${name} dies.`, loseGuard(scope, node), 'trouble');
    }
    if (node.up || node.frozen) continue;
    add(`The guard of ${name} starts.`, start(scope, node));
    const adopted = adopt(scope, node);
    if (adopted) add(`The guard of ${name} starts, and adopts its daemon.`, adopted);
    if (scope.broken.includes('restart-term') && index === 0) {
      const revived = adopt(scope, { ...node, gate: t(1) });
      if (revived) add(`The guard of ${name} starts, and revives term 1.`, revived, 'trouble');
    }
    if (scope.broken.includes('restart-start') && index === 0) {
      add(
        `The daemon of ${name} starts with a key from its disk.`,
        { ...node, loose: true },
        'trouble',
      );
    }
  }
  return steps;
};
