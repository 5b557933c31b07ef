import { getRecheckDelay } from '../../chains/still-signing.ts';
import { BatonError } from '../../core/errors.ts';
import { nodeNamesOf } from '../../core/approvals/count-answer.ts';
import { saysUnseen, unseenWords } from '../../core/approvals/statement.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import { durationMs, type DurationMs } from '../../core/safety/time.ts';
import { atStake } from '../../core/watch/still-signing.ts';
import { lookForSigns } from '../queries/still-signing.ts';
import { needConfig } from '../queries/validator.ts';
import type { Deps } from '../middleware/deps.ts';

/**
 * A person states that a node cannot sign: what the chain shows is asked first, whatever way the
 * statement comes.
 */

type StoppedDeps = Pick<Deps, 'clock' | 'records' | 'chains' | 'approvals'>;

/** A look that has begun may take so much of the time that is given. */
const oneLookMs = 2_000;
const firstLookMs = durationMs(3_000);

/**
 * The first look, when people are asked: whoever answers then has the second one at once. Trouble
 * with it only makes the answer take longer.
 */
export const lookBefore = async (
  deps: StoppedDeps,
  record: ApprovalRecord,
  signal: AbortSignal,
): Promise<void> => {
  try {
    const { config } = await needConfig(deps, record.validator, signal);
    const { compared } = await lookForSigns(
      deps,
      { config, forMs: durationMs(0) },
      AbortSignal.any([signal, deps.clock.timeout(firstLookMs)]),
    );
    await deps.approvals.keepLooks(record.id, compared, signal);
  } catch (error) {
    if (!(error instanceof BatonError)) throw error;
  }
};

/**
 * @throws BatonError HolderSigns while the chain shows its signatures, or has not gone on without
 * them; ProbeFailed where the chain clears nobody and the person does not say to know it.
 */
export const requireStopped = async (
  deps: StoppedDeps,
  of: { readonly record: ApprovalRecord; readonly statement: string; readonly lookMs: DurationMs },
  signal: AbortSignal,
): Promise<void> => {
  const { record } = of;
  const [{ config }, before] = await Promise.all([
    needConfig(deps, record.validator, signal),
    deps.approvals.looks(record.id, signal),
  ]);
  const until = AbortSignal.any([signal, deps.clock.timeout(of.lookMs)]);
  const forMs = durationMs(Math.max(0, of.lookMs - oneLookMs));
  const { signs, compared } = await lookForSigns(deps, { config, compared: before, forMs }, until);
  if (signs.state === 'stopped') return;
  // Without them the next look only takes longer.
  await deps.approvals.keepLooks(record.id, compared, signal).catch(() => undefined);
  const [name = 'the node'] = nodeNamesOf(record);
  const command = `baton attest ${record.validator}`;
  if (signs.state === 'signs' || signs.state === 'open') {
    const what =
      signs.state === 'signs'
        ? `${record.validator} is still signing, so ${name} may be running`
        : `Baton cannot tell yet whether ${name} has stopped`;
    throw new BatonError('HolderSigns', `${what}. ${signs.sentence} ${atStake}`, {
      fix: `Make sure that ${name} is off. Answer again in ${Math.ceil(getRecheckDelay(config) / 1_000)} s: ${command}`,
    });
  }
  // A vantage that was still answering may be one that sees: Slack leaves no time for it, the
  // terminal does.
  const isHurried = until.aborted && of.lookMs <= oneLookMs;
  if (saysUnseen(of.statement) && !isHurried) return;
  throw new BatonError(
    'ProbeFailed',
    `the chain cannot confirm that ${name} has stopped. ${signs.sentence} ${atStake}`,
    {
      fix: isHurried
        ? `Slack leaves too little time for this check. Answer at a terminal: ${command}`
        : `Only if you have seen yourself that it is off: ${command}, and add the words "${unseenWords}" to what you did.`,
    },
  );
};
