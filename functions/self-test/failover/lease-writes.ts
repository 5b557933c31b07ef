import { throwawayNodes } from '../../../core/config/throwaway.ts';
import { attemptId, executionName, term, type ValidatorId } from '../../../core/safety/ids.ts';
import {
  enrol,
  takeTerm,
  type Lease,
  type LeaseWrite,
  type WriteOutcome,
} from '../../../core/safety/lease.ts';
import { failed, passed, type CheckOutcome } from '../../../core/self-test/check.ts';
import type { ExerciseDeps } from './deps.ts';

/** Checks what the lease assumes about DynamoDB's conditional writes. */

type LeaseDeps = Pick<ExerciseDeps, 'clock' | 'lease'>;

const races = 5;

const unsafe = (reason: string, message: string): CheckOutcome =>
  failed(
    reason,
    message,
    'Do not protect a validator with this table: docs/runbooks/TableUnsafe.md',
  );

export const buildEnrolment = (validator: ValidatorId, atMs: number): LeaseWrite =>
  enrol({
    validator,
    holder: throwawayNodes.first,
    evidence: {
      kind: 'attested',
      node: throwawayNodes.first,
      term: term.parse(1),
      by: 'self-test',
      atMs,
      how: 'The key is new.',
    },
    attempt: attemptId.parse('enrol'),
  });

const buildTakeTerm = (seen: Lease, writer: string): LeaseWrite =>
  takeTerm(seen, {
    claim: executionName.parse(writer),
    candidate: throwawayNodes.second,
    attempt: attemptId.parse(`${writer}/${seen.term}`),
  });

/** Repeats a write whose outcome is unknown, as the workflow does. Replicas report races that way. */
const write = async (
  { lease }: LeaseDeps,
  request: LeaseWrite,
  signal: AbortSignal,
): Promise<Exclude<WriteOutcome, { outcome: 'unknown' }>> => {
  const first = await lease.write(request, signal);
  const result = first.outcome === 'unknown' ? await lease.write(request, signal) : first;
  if (result.outcome === 'unknown') throw result.cause;
  return result;
};

/** Leaves a lease behind, in an arbitrary term. */
export const checkLeaseWrites = async (
  deps: LeaseDeps,
  validator: ValidatorId,
  signal: AbortSignal,
): Promise<CheckOutcome> => {
  const first = await deps.lease.mustWrite(buildEnrolment(validator, deps.clock.epochMs()), signal);
  let seen = first;
  for (let race = 0; race < races; race += 1) {
    const writes = [buildTakeTerm(seen, 'left'), buildTakeTerm(seen, 'right')];
    const results = await Promise.all(writes.map((request) => write(deps, request, signal)));
    const winners = results.filter((result) => result.outcome === 'done');
    const [winner] = winners;
    if (winner === undefined || winners.length > 1) {
      const message = `${winners.length} of two concurrent writers took term ${seen.term + 1}. Exactly one must.`;
      return unsafe('NotExclusive', message);
    }
    const read = await deps.lease.read(validator, signal);
    if (read?.version !== winner.lease.version) {
      const message = `A consistent read returned term ${read?.term ?? 'none'} after term ${winner.lease.term} was written.`;
      return unsafe('StaleRead', message);
    }
    const repeated = await write(deps, buildTakeTerm(seen, winner.lease.claim), signal);
    if (repeated.outcome !== 'done' || !repeated.earlier) {
      const message =
        'A repeated write was not recognized, because DynamoDB did not refuse it and return the stored item.';
      return unsafe('RetryNotRecognized', message);
    }
    seen = winner.lease;
  }
  // In the current phase, so that only the term can be the reason for a refusal.
  const stale = await write(deps, buildTakeTerm({ ...seen, term: first.term }, 'late'), signal);
  if (stale.outcome !== 'refused') {
    const message = `A write for term ${first.term} was accepted in term ${seen.term}.`;
    return unsafe('StaleTermAccepted', message);
  }
  return passed(
    `One of two concurrent writers won, ${races} times out of ${races}. A stale term was refused.`,
  );
};
