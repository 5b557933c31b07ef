import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { falseAttestationWarning } from '../../../core/watch/still-signing.ts';
import { formatDowntime } from '../../../core/view/downtime.ts';
import { checkProfiles } from '../checks/check-profiles.ts';
import { findWorstState, type Finding } from '../checks/finding.ts';
import { formatBriefly, formatTable } from '../checks/format-findings.ts';
import { diffFile } from '../plan/changes.ts';
import { isPrepared } from '../plan/monitored-changes.ts';
import { listOwnKeyNodes, hasHolderHandedOver } from '../admission/handed-over.ts';
import { findPredecessor } from '../admission/predecessor.ts';
import type { Context } from '../context.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import { listLines, type CommandResult } from '../../io/output.ts';
import { apply, type ApplyOptions, type Silence } from '../apply/apply.ts';
import { findRecoveryCopy, type RecoveryOptions } from './check-recovery.ts';
import { addAllMembers, waitForPredecessor } from './predecessor-wait.ts';
import { checkReadiness, type CheckOptions } from './checks.ts';
import {
  getSignatureMinutes,
  HandOverWait,
  maxSilenceMinutes,
  type Unfinished,
  describeStopLength,
} from './wait.ts';
import type { applyJson } from '../apply/json.ts';

/**
 * `baton apply --wait`: takes one validator from its own key to Baton.
 *
 *     check ──▶ statement, confirmations ──▶ the node's command ──▶ silence ──▶ enrol ──▶ signature
 *
 * It remembers nothing. A second run reads from the nodes and the lease how far the first one got.
 */

export interface WaitOptions extends ApplyOptions, RecoveryOptions {
  readonly wait?: boolean;
  readonly withoutRecovery?: boolean;
  /**
   * Called when all checks have passed. The function that it returns hands the holder over. Without
   * one, the operator is given the command.
   */
  readonly prepareHandOver?: () => Promise<(() => Promise<void>) | undefined>;
  /** Checks the holder's client on its machine. */
  readonly checkClient?: CheckOptions['checkClient'];
  /** The caller knows that the hand-over has begun, although no guard may report that. */
  readonly isStopped?: boolean;
  /** Replaces the terminal for the question that a chain leaves if it cannot confirm the silence. */
  readonly confirmStatement?: (question: string) => Promise<boolean>;
  readonly onEnrolled?: () => void;
  /** For custody gate. Without it nothing signs before `baton gate add`, so nothing is awaited. */
  readonly addMembers?: () => Promise<void>;
}

type Result = CommandResult<typeof applyJson>;

/** @returns the validator to enrol, or else those that an earlier run may have enrolled. */
const chooseValidators = async (
  context: Context,
  file: string,
  options: WaitOptions,
): Promise<{ enrolling: ValidatorConfig | undefined; enrolled: ValidatorConfig[] }> => {
  const { changes, monitored } = await diffFile(context, file, options);
  const [enrolling, ...others] = changes.filter(({ kind }) => kind === 'enrol');
  if (enrolling && others.length > 0) {
    const names = [enrolling, ...others].map(({ config }) => config.id).join(', ');
    throw new BatonError(
      'InputInvalid',
      `--wait hands over one validator, but ${file} enrols ${names}`,
      {
        field: '--wait',
        fix: 'Apply a copy of the file that lists only one of them. The stack keeps the others.',
      },
    );
  }
  if (enrolling) return { enrolling: enrolling.config, enrolled: [] };
  const enrolled: ValidatorConfig[] = [];
  for (const { config } of changes) {
    const lease = await context.lease.read(config.id);
    const awaitsMembers = config.custody === 'gate' && options.addMembers !== undefined;
    if (awaitsMembers || (lease?.term === 1 && lease.phase === 'HELD')) enrolled.push(config);
  }
  const unsealed = monitored.find(isPrepared)?.validator;
  if (enrolled.length === 0 && unsealed !== undefined) {
    throw new BatonError('KeyMissing', `${unsealed}: no key is sealed`, {
      fix: `baton seal ${unsealed} --key-file FILE --recovery age1…, then run this again`,
    });
  }
  return { enrolling: undefined, enrolled };
};

/** `--yes` does not cover this, because nothing can undo the loss of a key. */
const confirmNoRecovery = async (
  context: Context,
  { id }: ValidatorConfig,
  { withoutRecovery }: WaitOptions,
): Promise<void> => {
  const question = `Without a recovery copy, you lose the key if you lose the stack. Type ${id} to continue without one:`;
  if (withoutRecovery || (await context.confirm(question, id))) return;
  throw new BatonError('ApprovalInvalid', `${id} has no recovery copy; nothing was changed`, {
    reason: 'NotConfirmed',
    fix: 'Name it with --recovery-copy FILE. If you keep the key offline in another way, add --without-recovery.',
  });
};

const announce = async (context: Context, config: ValidatorConfig): Promise<void> => {
  const { output } = context;
  const pending = await listOwnKeyNodes(context, config);
  for (const { node, command } of pending) {
    output.progress(
      `Everything is ready. Now run this command on ${node.name}. It stops the validator:`,
    );
    output.progress(`    ${command}`);
  }
  if (pending.length === 0) {
    output.progress(
      `No node of ${config.id} has its own key. If it still signs anywhere else, stop it there now, and move its key to offline storage.`,
    );
  }
  output.progress(
    `Waiting up to ${maxSilenceMinutes} minutes for ${config.id} to stop signing. Ctrl-C is safe.`,
  );
};

const describeEnd = (end: Unfinished, minutes: number): string =>
  end === 'timeout' ? `the wait ended after ${minutes} minutes` : 'the wait was interrupted';

const notEnrolled = async (
  context: Context,
  config: ValidatorConfig,
  end: Unfinished,
): Promise<BatonError> => {
  const [pending] = await listOwnKeyNodes(context, config);
  const state = pending
    ? `The hand-over is pending: ${pending.message}`
    : 'If its old signer has stopped, the validator is down';
  const wayBack = pending
    ? ''
    : ` To go back instead, run install.sh --hand-back on ${config.holder}.`;
  return new BatonError(
    'SetupFailed',
    `${config.id} is not enrolled: ${describeEnd(end, maxSilenceMinutes)}. ${state}`,
    { fix: `Run the same command again to continue.${wayBack}` },
  );
};

/** The only place that advises deleting a key, because only this command opens the recovery copy. */
const addAdvice = (result: Result, action: string): Result => {
  if (result.json.checks?.some(({ check, state }) => check === 'recovery' && state === 'ok')) {
    const deletion =
      'Next, store the verified recovery copy and its identity offline, and then delete the plain copies of this key.';
    return { ...result, next: { before: [deletion], action } };
  }
  const warning =
    '  This run verified no recovery copy, so keep your copies of the key, in offline storage.';
  return { ...result, lines: [...result.lines, warning], next: action };
};

export const formatSigning = (id: string, downMs: number | undefined): string =>
  `${id} signs through Baton.${downMs === undefined ? '' : ` ${formatDowntime(downMs)}`}`;

const waitForSignature = async (
  { config, wait }: { readonly config: ValidatorConfig; readonly wait: HandOverWait },
  result: Result,
): Promise<Result> => {
  const { id } = config;
  const signed = await wait.forSignature();
  if (typeof signed === 'string') {
    return {
      ...result,
      lines: [
        ...listLines(result),
        `${id} is enrolled, but the chain shows no signature yet: ${describeEnd(signed, getSignatureMinutes(config))}.`,
      ],
      next: `baton status ${id}   (or the same command, which waits again)`,
      exitCode: exitCodes.notReached,
    };
  }
  const { downMs } = signed;
  const lines = [...listLines(result), formatSigning(id, downMs ?? undefined)];
  const json = { ...result.json, ...(downMs !== null && { downMs }) };
  return addAdvice({ ...result, lines, json }, `baton doctor ${id}`);
};

const enrolAndWait = async (
  context: Context,
  { file, config }: { readonly file: string; readonly config: ValidatorConfig },
  options: WaitOptions,
): Promise<Result> => {
  const { output } = context;
  const { id } = config;
  // From the stop on, a check only informs. The enrolment itself requires what safety needs.
  const isStopped = options.isStopped === true || (await hasHolderHandedOver(context, config));
  if (!isStopped) output.progress(`Checking ${id}. Nothing stops yet.`);
  const mayHavePredecessor = !isStopped && !options.prepareHandOver;
  const predecessor = mayHavePredecessor ? await findPredecessor(context, config) : undefined;
  const copy = findRecoveryCopy(file, config, options);
  const profiles = isStopped ? [] : await checkProfiles(context);
  const { findings, wouldHalt } = await checkReadiness(context, config, {
    copy,
    identity: options.identity,
    reclaim: options.reclaim?.split(','),
    isStopped,
    predecessor,
    checkClient: options.checkClient,
  });
  const checks: Finding[] = [...profiles, ...findings];
  const format = options.isConfirmed ? formatBriefly : formatTable;
  for (const line of format(checks)) output.progress(line);
  if (!isStopped && findWorstState(checks) !== 'ok') {
    return {
      lines: [
        `${id} is not ready for the hand-over; nothing was changed. Fix each row marked fail or unknown, and run this command again.`,
      ],
      json: { changes: [{ validator: id, kind: 'enrol' }], applied: false, checks },
      exitCode: exitCodes.notFit,
    };
  }
  if (!isStopped && copy === undefined && config.kmsKey === undefined) {
    await confirmNoRecovery(context, config, options);
  }
  if (mayHavePredecessor && predecessor === undefined) {
    output.progress(
      `${id} will not sign for ${describeStopLength(config)}. Expect an alert about that.`,
    );
  }
  const question = `${falseAttestationWarning}\nEnrol on your statement alone?`;
  const confirmStatement = async (): Promise<boolean> =>
    options.yes === true || (options.confirmStatement?.(question) ?? context.confirm(question));
  const wait = new HandOverWait(context, config);
  const waitForSilence = async (): Promise<Silence> => {
    if (wouldHalt && !(await confirmStatement())) return 'declined';
    const handOver = await options.prepareHandOver?.();
    if (!handOver && predecessor === undefined) await announce(context, config);
    const silence = await (predecessor === undefined
      ? wait.forSilence(handOver?.())
      : waitForPredecessor(context, { config, predecessor, wait }));
    if (silence === 'confirmed') return silence;
    if (silence !== 'unconfirmed') throw await notEnrolled(context, config, silence);
    return wouldHalt || (await confirmStatement()) ? 'attested' : 'declined';
  };
  const applied = await apply(context, file, options, { config, predecessor, waitForSilence });
  const result = { ...applied, json: { ...applied.json, checks } };
  const addMembers = predecessor ? () => addAllMembers(context, config) : options.addMembers;
  if (!applied.json.applied || (config.custody === 'gate' && !addMembers)) return result;
  options.onEnrolled?.();
  await addMembers?.();
  // The enrolment's own line advises adding the members.
  if (predecessor)
    return waitForSignature({ config, wait }, { ...result, lines: [`${id} is enrolled.`] });
  // Nothing lowers an arbiter.
  if (!wouldHalt || config.custody === 'gate') return waitForSignature({ config, wait }, result);
  const next = `  The chain stays halted until: baton lower-floor ${id} --reason "hand-over", then baton approve ${id}`;
  return { ...result, lines: [...result.lines, next], exitCode: exitCodes.handedOver };
};

export const applyAndWait = async (
  context: Context,
  file: string,
  options: WaitOptions,
): Promise<Result> => {
  const invalid = (message: string, fix: string): BatonError =>
    new BatonError('InputInvalid', message, { field: '--wait', fix });
  if (!options.wait) {
    throw invalid('--identity, --recovery-copy and --without-recovery need --wait', 'Add --wait.');
  }
  if (options.prepare)
    throw invalid('--wait enrols, and --prepare does not', 'Use only one of the two options.');
  const { enrolling, enrolled } = await chooseValidators(context, file, options);
  if (enrolling) return enrolAndWait(context, { file, config: enrolling }, options);
  let result = await apply(context, file, options);
  for (const config of enrolled) {
    if (result.exitCode !== undefined) break;
    await options.addMembers?.();
    const wait = new HandOverWait(context, config);
    result = await waitForSignature({ config, wait }, result);
  }
  return result;
};
