import { nodeName } from '../../config/config.ts';
import type { NodeId } from '../../safety/ids.ts';
import type { Lease } from '../../safety/lease.ts';
import { isMidMove } from '../../safety/resumption.ts';
import { getWideMargin } from '../../safety/starting-watermark.ts';
import { getReadiness, moveKinds } from '../readiness/standby.ts';
import type { AssessInput } from './assess-input.ts';
import { askInstead, refuse, toResult, type PreconditionResult } from './check-result.ts';

/** A failover must not stop the holder unless the next starting watermark can be determined. */

/** Only a guard that keeps the record of its signatures can name the last one, and only alive. */
const needsEstimate = ({ duty, silent }: AssessInput, lease: Lease): boolean =>
  lease.phase === 'FENCED'
    ? lease.evidence?.watermark === undefined
    : duty?.kind === 'slot' || silent.includes(lease.holder);

/** The holder's silent guard is the second witness of what the remaining vantages show. */
export const isLostInPartialView = ({ view, silent }: AssessInput, lease: Lease): boolean =>
  view === 'few-show-misses' && silent.includes(lease.holder);

export const checkVantages = (
  input: AssessInput,
  lease: Lease,
  candidate: NodeId | null,
): PreconditionResult[] => {
  const { config, view, frozen } = input;
  // While the fleet is frozen, a failover only fences.
  if (view === undefined || frozen || candidate === null || candidate === lease.holder) return [];
  if (view !== 'none' && !needsEstimate(input, lease)) return [];
  // A move that has begun may still end with the key back at its holder.
  const isHolderReady = getReadiness(input, lease.holder, moveKinds.outage).reason === null;
  const canAsk = view !== 'none' && config.policy.approvers.length > 0;
  if (isMidMove(lease) && (isHolderReady || !canAsk)) return [];

  const holder = nodeName(config, lease.holder);
  const remedy = view === 'none' ? '' : ', or add policy.approvers, who may accept an estimate';
  const result = toResult(
    'vantages',
    view === 'none' ? 'none responds' : 'a minority responds',
    'a majority',
    refuse(
      'Unobservable',
      `Too few vantages respond to determine the last duty of ${holder}, so a failover could not finish. Repair or replace a vantage${remedy}.`,
      `baton doctor ${config.id}`,
    ),
  );
  const margin = getWideMargin(config.policy.watermarkMargin, config.policy.maxLag);
  const message = `Too few vantages respond. Baton estimates the last duty of ${holder} from the rest and from the height of ${nodeName(config, candidate)}, with a margin of ${margin}. If all of them lag by more, a duty may be signed twice: check that a block explorer shows about ${input.head}.`;
  return [canAsk ? askInstead(config, result, { kind: 'vantages', message }) : result];
};
