import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { isPending } from '../../core/approvals/decision.ts';
import { BatonError } from '../../core/errors.ts';
import { watchPrincipal } from '../../core/failover/attempts.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import type { Deps } from '../middleware/deps.ts';

/** One decision answers all the requests of a lost machine. See core/approvals/joined.ts. */

type JoinedDeps = Pick<Deps, 'clock' | 'records' | 'approvals'>;

const maxConcurrent = 25;

/** The request for which an answer to this one counts. One that was withdrawn passes nothing on. */
export const findAnnounced = async (
  { approvals, clock }: JoinedDeps,
  record: ApprovalRecord,
  signal: AbortSignal,
): Promise<ApprovalRecord> => {
  const isDecided = record.state === 'approved' || record.state === 'denied';
  if (record.joins === undefined || !(isDecided || isPending(record, clock.epochMs())))
    return record;
  const announced = await approvals.read(record.joins, signal);
  if (announced) return announced;
  throw new BatonError('ApprovalUnknown', 'the request that this one joins does not exist', {
    fix: `baton status ${record.validator}`,
  });
};

/**
 * Shows the decisions in every request that has joined this one, and resumes its execution once they
 * are final. Never rejects: Watch starts an execution again that was missed.
 * @param options.resume sends the final decision to the task with this token.
 */
export const passOnDecisions = async (
  { approvals, records, clock }: JoinedDeps,
  options: {
    readonly announced: ApprovalRecord;
    readonly resume: (token: string) => Promise<void>;
  },
  signal: AbortSignal,
): Promise<void> => {
  const { announced, resume } = options;
  if (!announced.batch || announced.requester !== watchPrincipal) return;
  const passOn = async (validator: ValidatorId): Promise<void> => {
    const joined = await approvals.findOpen(validator, signal);
    if (joined?.joins !== announced.id || !isPending(joined, clock.epochMs())) return;
    // The task first, because Watch frees only a task whose request is still pending.
    if (announced.state !== 'pending') await resume(joined.token);
    await approvals.copyDecisions(announced, joined, signal);
  };
  const validators = await records.machines
    .readNeighbours(announced.validator, signal)
    .catch(logAndReturn('Reading which validators share a machine', []));
  await mapConcurrently(validators, maxConcurrent, (validator) =>
    passOn(validator).catch(logAndReturn(`Passing the decision on to ${validator}`, undefined)),
  );
};
