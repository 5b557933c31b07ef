import { nodeName } from '../../config/config.ts';
import type { NodeId } from '../../safety/ids.ts';
import type { Lease } from '../../safety/lease.ts';
import { chooseStartingWatermark, getPromisedSource } from '../../safety/starting-watermark.ts';
import type { AssessInput } from './assess-input.ts';
import { askInstead, refuse, toResult, waiveIf, type PreconditionResult } from './check-result.ts';

/**
 * On Ethereum an attestation's source is the chain's justified epoch. A watermark with a higher one
 * silences every node until the chain justifies again, which can take days.
 */

/** The last justified epoch, and the epochs since. A healthy chain lags by one. */
export interface Justification {
  readonly epoch: number;
  readonly lag: number;
}

/** One epoch that was not justified in time is no stall yet. */
const maxLag = 2;

export const isStalled = ({ lag }: Justification): boolean => lag > maxLag;

export const blocksAttestations = (source: number, justification: Justification): boolean =>
  isStalled(justification) && source > justification.epoch;

/** The source of the watermark that the candidate would get. A record's own is never too high. */
const predictSource = (input: AssessInput, lease: Lease, hasRecord: boolean): number => {
  const { config, duty, head, reports } = input;
  const before = lease.watermark ?? null;
  const watermark =
    hasRecord || !duty
      ? before
      : chooseStartingWatermark({
          duty,
          head,
          margin: config.policy.watermarkMargin,
          before,
          promised: getPromisedSource(reports[lease.holder], { ...lease, phase: 'FENCED' }),
        }).watermark;
  return watermark?.kind === 'eip3076' ? watermark.source : 0;
};

/** It never refuses, because the new holder can at least propose. */
export const checkSource = (
  input: AssessInput,
  lease: Lease,
  candidate: NodeId | null,
): PreconditionResult[] => {
  const { config, stall } = input;
  if (!stall || candidate === null || candidate === lease.holder) return [];
  const source = predictSource(input, lease, stall.hasRecord);
  if (!blocksAttestations(source, stall)) return [];
  const holder = nodeName(config, lease.holder);
  const cause = stall.hasRecord
    ? 'The watermark already forbids attestations.'
    : `${holder} cannot report its last attestation, so unless a fence command reads it from the disk, the watermark must be estimated.`;
  const advice = stall.hasRecord ? '' : ` If you can repair ${holder} sooner, do that instead.`;
  const message = `The chain has justified no epoch since ${stall.epoch}. ${cause} After this move no node can attest until the chain justifies epoch ${source}.${advice}`;
  const refusal = refuse('NeedsOperator', message, `baton status ${config.id}`);
  const result = toResult('source', message, 'the new holder can attest', refusal);
  const asked = askInstead(config, result, { kind: 'source', message });
  return [waiveIf(asked.refusal && 'there is no approver to ask', asked)];
};
