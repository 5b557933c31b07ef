import type { Watermark, LastDuty } from '../../../../core/safety/watermark.ts';
import type { SignState } from '../../../shared/signer/watermark-file.ts';
import { voteTypes, type Proposal, type Vote } from './read.ts';

const getStep = (duty: Vote | Proposal): number => {
  if (duty.kind === 'proposal') return 1;
  return duty.type === voteTypes.prevote ? 2 : 3;
};

/** A duty's position in the order of all duties. */
export const toWatermark = (duty: Vote | Proposal): Watermark => ({
  kind: 'consensus',
  height: Number(duty.height),
  round: duty.round,
  step: getStep(duty),
});

export const isSignable = (duty: Vote | Proposal): boolean => {
  const validTypes: readonly number[] =
    duty.kind === 'vote' ? [voteTypes.prevote, voteTypes.precommit] : [voteTypes.proposal];
  return (
    validTypes.includes(duty.type) &&
    duty.height > 0n &&
    duty.height <= BigInt(Number.MAX_SAFE_INTEGER) &&
    duty.round >= 0
  );
};

export const toLastDuty = (state: SignState | null): LastDuty | null =>
  state && { watermark: state.watermark, content: state.detail?.content ?? '' };
