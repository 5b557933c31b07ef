import { getChain } from '../../../chains/registries/chains.ts';
import { BatonError } from '../../../core/errors.ts';
import { awaitsHandOver } from '../../../core/failover/readiness/own-key.ts';
import {
  buildDeclaration,
  fitTiming,
  isDeclarationOutdated,
} from '../../../core/guard/declaration.ts';
import type { Lease } from '../../../core/safety/lease.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { entryLabel } from './entries.ts';
import { parseGuardFile, type GuardEntry } from './guard-file.ts';

/** What new settings cost a node that signs. */

export interface Standing {
  readonly lease: Lease | undefined;
  readonly report: NodeReport | undefined;
}

/** None of these says which key the node has, where it is, or how a stop is proven. */
const restartSettings = new Set([
  'timing',
  'onControlPlaneLoss',
  'peers',
  'listen',
  'companions',
  'build',
  'chain.feeRecipients',
  'chain.exitKeys',
  'chain.genesisForkVersion',
  'chain.keymanager.proposers',
]);

/** @param changed undefined if the guard itself changes, or cannot name its settings. */
export const costsOnlyRestart = (changed: readonly string[] | undefined): boolean =>
  changed?.every((name) => restartSettings.has(name)) === true;

/** @throws BatonError StillInUse unless the holder's guard continues its term after a restart. */
export const requireTermContinues = (
  entry: GuardEntry,
  { lease, report }: Standing,
  changed: readonly string[] | undefined,
): void => {
  const { id, nodes } = entry.config;
  const move = nodes.length > 1 ? `baton switchover ${id}, or add --stop` : 'add --stop';
  const refuse = (reason: string, fix = move): BatonError =>
    new BatonError('StillInUse', `${entryLabel(entry)} is the holder, and ${reason}`, { fix });
  if (!changed || awaitsHandOver(report)) throw refuse('a new guard interrupts its signing');
  const others = changed.filter((name) => !restartSettings.has(name));
  if (others.length > 0) throw refuse(`a change of ${others.join(', ')} interrupts its signing`);
  if (lease?.phase !== 'HELD') {
    throw refuse(
      `its lease is ${lease?.phase}`,
      `Wait for the move (baton status ${id}), or add --stop`,
    );
  }
  if (fitTiming(parseGuardFile(entry.guard, entry).timing, report) === null) {
    throw refuse(
      `the new timing does not fit into the lease of ${report?.leaseMs} ms that it declared for this term`,
      `Raise only timing.leaseMs first, and the other durations afterwards. Otherwise: ${move}`,
    );
  }
};

export const needsNewTerm = (entry: GuardEntry, { lease, report }: Standing): boolean => {
  if (lease?.holder !== entry.node.id || lease.phase !== 'HELD') return false;
  if (report?.armedTerm !== lease.term) return false;
  const guard = parseGuardFile(entry.guard, entry);
  const peers = guard.peers?.nodes.map(({ node }) => node);
  return isDeclarationOutdated(report, buildDeclaration(lease.term, guard, { peers }));
};

export const describeCost = (entry: GuardEntry, standing: Standing): string[] => {
  const { config } = entry;
  const label = entryLabel(entry);
  const cost = getChain(config).guardSigns(config.chain)
    ? 'which pauses its signing for a few seconds'
    : 'and its client may restart too, which interrupts signing';
  return [
    ...(standing.report?.signing
      ? [
          `~ ${label} signs. If its settings have changed, its guard restarts after any standby's, ${cost}.`,
        ]
      : []),
    ...(needsNewTerm(entry, standing)
      ? [
          `~ ${label} then gets a new term in place for its timing and policy, under the usual approval. That can miss a duty.`,
        ]
      : []),
  ];
};
