import { attemptId } from '../../core/safety/ids.ts';
import { settle as settleWrite } from '../../core/safety/lease.ts';
import { settle as contract } from './contract.ts';
import type { Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { createStepHandler } from '../middleware/throwaway.ts';

/** RELEASED → HELD, after Verify has seen the new holder sign. */
export const settle: Task<typeof contract, 'clock' | 'records' | 'lease'> = async (
  input,
  deps,
  signal,
) => {
  const attempt = attemptId.parse(`${input.claim}/Settle/${input.term}`);
  const lease = await deps.lease.mustWrite(settleWrite(input, { attempt }), signal);
  await deps.records.addHistory(
    input.validator,
    { execution: input.claim, atMs: deps.clock.epochMs() },
    signal,
  );
  return { sentence: `${lease.holder} holds term ${lease.term} of ${lease.validator}.` };
};

export const handler = createStepHandler({ name: 'Settle', ...contract, warm: 'history' }, settle, {
  clock: make.clock,
  records: make.records,
  lease: make.lease,
  metrics: make.metrics,
});
