import type { z } from 'zod';
import { BatonError } from '../../core/errors.ts';
import { isPending, shownDigits, type AnswerRequest } from '../../core/approvals/answer.ts';
import { decide, refusalOf } from '../../core/approvals/count-answer.ts';
import { type ApprovalRecord, type Decision, personOf } from '../../core/safety/approval.ts';
import { durationMs, type DurationMs } from '../../core/safety/time.ts';
import type { answer } from '../contract.ts';
import type { Deps } from '../middleware/deps.ts';
import { requireStopped } from './require-stopped.ts';

/**
 * One person's answer to what waits: one conditional write; when it completes the quorum or denies,
 * the execution is told.
 */

type Given = z.input<typeof answer.output>;
type AnswerDeps = Pick<
  Deps,
  'clock' | 'records' | 'chains' | 'approvals' | 'answers' | 'measure' | 'notify'
>;

/** Who answered waits for it. */
const noticeMs = durationMs(800);
/** Of the fifteen seconds of the function behind the endpoint. */
const lookMs = durationMs(10_000);

const openRecord = async (
  { approvals, clock }: AnswerDeps,
  asked: AnswerRequest,
  id: string | undefined,
  signal: AbortSignal,
): Promise<ApprovalRecord> => {
  const record = await approvals.findOpen(asked.validator, signal);
  if (record && id !== undefined && record.id !== id) {
    const open = isPending(record, clock.epochMs()) ? 'The open one is below. Or type: ' : '';
    throw new BatonError('ApprovalUnknown', 'this question is closed', {
      fix: `${open}baton status ${asked.validator}`,
    });
  }
  if (record?.purpose !== asked.purpose) {
    throw new BatonError(
      'ApprovalUnknown',
      `${asked.validator} is not waiting for an ${asked.purpose}`,
      {
        fix: `baton status ${asked.validator}`,
      },
    );
  }
  if (!record.planHash.startsWith(asked.plan)) {
    if (!isPending(record, clock.epochMs())) {
      throw new BatonError(
        'PlanChanged',
        `neither plan ${asked.plan} nor any other is waiting for an answer`,
        {
          field: 'plan',
          fix: `baton status ${asked.validator}`,
        },
      );
    }
    const plan = record.planHash.slice(0, shownDigits);
    throw new BatonError(
      'PlanChanged',
      `plan ${asked.plan} is not the pending plan, which is ${plan}`,
      {
        field: 'plan',
        fix: `Read the pending plan (baton status ${asked.validator}), then type: baton ${asked.answer} ${asked.validator} --plan ${plan}`,
      },
    );
  }
  return record;
};

const isClosed = ({ state }: ApprovalRecord): boolean => state === 'approved' || state === 'denied';

/**
 * The record, when this very answer of this very person is what closed it: then only the message to
 * the execution may be missing.
 */
const alreadyGiven = (record: ApprovalRecord, given: Decision): ApprovalRecord | null => {
  const last = record.decisions.at(-1);
  return isClosed(record) && last?.by === given.by && last.answer === given.answer ? record : null;
};

/**
 * The record, when it waits for others and holds this very answer: its reply may have been lost, so
 * it is told again and counted once.
 */
const stillCounted = (record: ApprovalRecord, given: Decision): ApprovalRecord | null => {
  const same = (one: Decision): boolean =>
    one.by === given.by && one.answer === given.answer && one.statement === given.statement;
  return record.state === 'pending' && record.decisions.some(same) ? record : null;
};

const tellExecution = async (
  { answers }: AnswerDeps,
  record: ApprovalRecord,
  signal: AbortSignal,
): Promise<void> => {
  const approved = record.state === 'approved';
  const people = record.decisions.map(({ by }) => by);
  await answers.sendAnswer(
    record.token,
    {
      answer: approved ? 'approved' : 'denied',
      approvalId: record.id,
      by: people,
      sentence: `${approved ? 'Approved' : 'Denied'} by ${people.map(personOf).join(', ')}.`.slice(
        0,
        2_000,
      ),
    },
    signal,
  );
};

/**
 * Whoever was asked learns that somebody has answered, wherever that was. It was counted before: a
 * notice that is lost changes nothing.
 */
const tellPeople = async (
  deps: AnswerDeps,
  record: ApprovalRecord,
  sentence: string,
  signal: AbortSignal,
): Promise<void> => {
  const { validator, execution, purpose } = record;
  const subject = `Baton: ${purpose} of ${validator} is ${record.state}`;
  await deps.notify.send(
    {
      kind: 'answered',
      page: record.id,
      over: isClosed(record),
      validator,
      execution,
      subject,
      message: sentence,
    },
    AbortSignal.any([signal, deps.clock.timeout(noticeMs)]),
  );
};

/** What could be refused without the chain is refused first: a stranger makes nobody look at it. */
const requireSound = async (
  deps: AnswerDeps,
  of: { readonly record: ApprovalRecord; readonly given: Decision; readonly lookMs: DurationMs },
  signal: AbortSignal,
): Promise<void> => {
  const { record, given } = of;
  if (record.purpose !== 'attestation' || given.answer !== 'approve') return;
  const judged = decide(record, given);
  if (judged.outcome === 'refused') {
    // Other words may count where the person may answer at all.
    const next = refusalOf(record, given) === null ? 'attest' : 'status';
    throw new BatonError(judged.code, judged.reason, { fix: `baton ${next} ${record.validator}` });
  }
  await requireStopped(
    deps,
    { record, statement: given.statement ?? '', lookMs: of.lookMs },
    signal,
  );
};

/**
 * @param of.by the caller as whoever checked the signature tells it.
 * @param of.id the one record that it is an answer to; whichever waits when absent.
 * @param of.lookMs how long the chain may be looked at before an attestation counts.
 */
export const giveAnswer = async (
  of: { by: string; request: AnswerRequest; id?: string; lookMs?: DurationMs },
  deps: AnswerDeps,
  signal: AbortSignal,
): Promise<Given> => {
  const { by, request } = of;
  const record = await openRecord(deps, request, of.id, signal);
  const given: Decision = {
    by,
    answer: request.answer,
    atMs: deps.clock.epochMs(),
    ...(request.statement === undefined ? {} : { statement: request.statement }),
  };
  const before = alreadyGiven(record, given) ?? stillCounted(record, given);
  if (before === null) {
    await requireSound(deps, { record, given, lookMs: of.lookMs ?? lookMs }, signal);
  }
  // The chain was looked at meanwhile: an answer counts by when it is written.
  const stored =
    before ??
    (await deps.approvals.decide(record.id, { ...given, atMs: deps.clock.epochMs() }, signal));
  const counted = stored.decisions.filter(({ answer }) => answer === 'approve').length;
  const sentence =
    `${by} answers ${request.answer} to the ${stored.purpose} of ${stored.validator}: ${counted} of ${stored.quorum}, ${stored.state}.`.slice(
      0,
      2_000,
    );
  const told = before === null ? tellPeople(deps, stored, sentence, signal) : undefined;
  if (isClosed(stored)) {
    // A figure for people: two machines' wall clocks may differ by a little.
    if (before === null && stored.createdAtMs !== undefined) {
      deps.measure.add('ApprovalWaitMs', Math.max(0, given.atMs - stored.createdAtMs));
    }
    // Counted it is, also when the execution gives no answer.
    await tellExecution(deps, stored, signal)
      .catch((error: unknown) => {
        // The first time that this answer was given has closed the task.
        const isRepeated =
          before !== null && error instanceof BatonError && error.code === 'ApprovalExpired';
        if (!isRepeated) throw error;
      })
      .finally(() => told);
  }
  await told;
  return {
    state: stored.state,
    counted,
    quorum: stored.quorum,
    execution: stored.execution,
    validator: stored.validator,
    sentence,
  };
};
