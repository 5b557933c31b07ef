import type { FenceIntent } from '../../adapters/aws/stores/failover-records.ts';
import { type CommandResult, explainCommand } from '../../adapters/aws/fencing/ssm-command.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { findNodeSite } from '../../core/config/site.ts';
import { deriveFenceNonce } from '../../core/failover/fencing/fence-nonce.ts';
import { commandLostMs, mayBeDelivered } from '../../core/failover/fencing/late-command.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { proveStopped, type Proof } from '../../core/safety/proofs.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import type { Deps } from '../middleware/deps.ts';

/**
 * Sends the SSM commands that stop the holder in one term. A command that ends without a proof is
 * followed by another with its own nonce, so a proof identifies exactly the command that ran. The
 * document is safe to run twice, and concurrent runs on a node wait for each other.
 */

/** Per term. */
export const maxFenceCommands = 6;
/** Delay before the next command. It doubles each time. */
const retryDelayMs = 10_000;
/** A command that has not run within this time was queued for a machine that is away. */
const queuedMs = 60_000;
/** After SSM rejects a send, wait this long instead of retrying on every poll. */
const sendBackoffMs = 1_000;

/** What the current invocation knows about the commands of this term. */
export interface SentCommands {
  readonly sent: FenceIntent[];
  /**
   * For each finished command, why it is not a proof. SSM is queried about it again only in the
   * next invocation.
   */
  readonly ends: Map<number, string>;
  /**
   * What SSM last showed for the newest command, if that says anything about the agent: it has not
   * been delivered, or it has run and failed.
   */
  latest?: 'queued' | 'failed' | undefined;
  /** The most recent failure to send a command. */
  refused?: { readonly waitedMs: number; readonly reason: string };
}

export interface FenceCommandContext {
  readonly deps: Pick<Deps, 'clock' | 'records' | 'fenceCommand'>;
  readonly config: Pick<ValidatorConfig, 'timing' | 'nodes'>;
  readonly lease: Lease;
  readonly report: NodeReport | undefined;
  readonly waitedMs: number;
  /** No new command may be sent. */
  readonly isEnding?: boolean | undefined;
  readonly signal: AbortSignal;
}

const onItsWay = 'the command is on its way';

const noProof = (reason: string): Proof => ({ outcome: 'none', reason });

/** Reads the commands sent in this term, including those of earlier invocations. */
export const readSentCommands = async ({
  deps,
  lease,
  signal,
}: Pick<FenceCommandContext, 'deps' | 'lease' | 'signal'>): Promise<SentCommands> => {
  const sent: FenceIntent[] = [];
  while (sent.length < maxFenceCommands) {
    const intent = await deps.records.readFenceIntent(
      lease.validator,
      lease.term,
      signal,
      sent.length,
    );
    if (!intent) break;
    sent.push(intent);
  }
  return { sent, ends: new Map() };
};

/**
 * Stores the intent, sends the command, then stores its id. After a crash between two of these
 * steps, the next invocation finds the command by its nonce.
 */
const send = async (
  context: FenceCommandContext,
  { sent }: SentCommands,
  attempt: number,
): Promise<void> => {
  const { deps, lease, waitedMs, signal } = context;
  const { records, fenceCommand } = deps;
  const nonce = deriveFenceNonce(lease, attempt);
  // The first command keeps the stored format that the first release reads.
  const intent = sent[attempt] ?? (attempt === 0 ? { nonce } : { nonce, waitedMs });
  const isNew = !sent[attempt];
  await Promise.all([
    isNew && records.writeFenceIntent(lease.validator, lease.term, intent, signal, attempt),
    // SSM may have refused the earlier tries, so the command's time begins anew.
    records.orders.addCommand(
      { validator: lease.validator, node: lease.holder },
      { term: lease.term, dueMs: deps.clock.epochMs() + commandLostMs },
      signal,
    ),
  ]);
  sent[attempt] = intent;
  const commandId = await fenceCommand.sendOnce(
    {
      node: lease.holder,
      site: findNodeSite(context.config, lease.holder),
      validator: lease.validator,
      term: lease.term,
      nonce,
      isNew,
    },
    signal,
  );
  sent[attempt] = { ...intent, commandId };
  await records.writeFenceIntent(lease.validator, lease.term, sent[attempt], signal, attempt);
};

const toLatest = (result: CommandResult): SentCommands['latest'] => {
  if (result.outcome === 'failed') return 'failed';
  return result.outcome === 'pending' && result.isQueued ? 'queued' : undefined;
};

/**
 * Returns the proof from one command, or the reason that there is none. Caches the reason once the
 * command has ended.
 */
const checkCommand = async (
  context: FenceCommandContext,
  commands: SentCommands,
  attempt: number,
): Promise<Proof> => {
  const { deps, lease, report, signal } = context;
  const { sent, ends } = commands;
  const endReason = ends.get(attempt);
  if (endReason !== undefined) return noProof(endReason);
  const { nonce = '', commandId } = sent[attempt] ?? {};
  if (commandId === undefined) return noProof('the command is not sent yet');
  const result = await deps.fenceCommand.result(
    { commandId, node: lease.holder, site: findNodeSite(context.config, lease.holder) },
    signal,
  );
  if (attempt === sent.length - 1) commands.latest = toLatest(result);
  if (result.outcome === 'pending') {
    return noProof(
      result.failure === undefined
        ? onItsWay
        : `the command was sent, but ${explainCommand(result)}`,
    );
  }
  const proof =
    result.outcome === 'done'
      ? proveStopped(
          lease,
          {
            instance: lease.holder,
            nonce,
            attempt,
            commandId,
            output: result.output,
            details: result.details,
            report,
            atMs: deps.clock.epochMs(),
          },
          deriveFenceNonce,
        )
      : noProof(
          `the command ${result.outcome === 'failed' ? 'failed' : 'has an unknown result'}: ${result.reason}`,
        );
  if (proof.outcome === 'none') ends.set(attempt, proof.reason);
  return proof;
};

/** Whether SSM may still deliver the newest command. One whose reply was lost has no id. */
export const isCommandUnderWay = async (
  { deps, lease, signal }: FenceCommandContext,
  { sent, ends }: SentCommands,
): Promise<boolean> => {
  if (sent.length === 0 || ends.has(sent.length - 1)) return false;
  const key = { validator: lease.validator, node: lease.holder };
  const command = await deps.records.orders.readCommand(key, signal);
  return command === null || mayBeDelivered(command, deps.clock.epochMs());
};

/** When the next command may be sent, in milliseconds after TakeTerm. */
const getNextSendMs = (
  { config, waitedMs }: FenceCommandContext,
  { sent, ends, latest }: SentCommands,
): number => {
  const last = sent.length - 1;
  if (last < 0) return 0;
  const sentMs = sent[last]?.waitedMs ?? config.timing.softFenceMs;
  const dueMs = sentMs + (ends.has(last) ? retryDelayMs * 2 ** last : commandLostMs);
  // If the machine returned after the deadline, a queued command would stop a holder that has its
  // term back, or the guard whose proof withdraws the request for an attestation.
  const { fenceDeadlineMs } = config.timing;
  const wouldOutlastFence =
    latest !== 'failed' &&
    waitedMs >= sentMs + queuedMs &&
    waitedMs + commandLostMs > fenceDeadlineMs;
  return wouldOutlastFence ? Math.max(dueMs, fenceDeadlineMs + retryDelayMs) : dueMs;
};

/**
 * Returns a proof from any command of this term, including one that finished late. Sends the first
 * command, and another whenever the latest has failed or is lost.
 */
export const stopByCommand = async (
  context: FenceCommandContext,
  commands: SentCommands,
): Promise<Proof> => {
  const { lease, waitedMs } = context;
  const { sent, ends } = commands;
  if (sent.some(({ nonce }, attempt) => nonce !== deriveFenceNonce(lease, attempt))) {
    return noProof('another execution sent the command of this term');
  }
  const proofs = await Promise.all(
    sent.map((_, attempt) => checkCommand(context, commands, attempt)),
  );
  const proof = proofs.find(({ outcome }) => outcome === 'proof');
  if (proof) return proof;
  if (context.isEnding) return proofs.at(-1) ?? noProof('no command was sent');
  const last = sent.length - 1;
  const dueMs = getNextSendMs(context, commands);
  const isUnsent = last >= 0 && sent[last]?.commandId === undefined;
  if (isUnsent || (sent.length < maxFenceCommands && waitedMs >= dueMs)) {
    if (commands.refused && waitedMs < commands.refused.waitedMs + sendBackoffMs) {
      return noProof(commands.refused.reason);
    }
    const attempt = isUnsent ? last : sent.length;
    try {
      await send(context, commands, attempt);
    } catch (error) {
      commands.refused = { waitedMs, reason: (error as Error).message };
      throw error;
    }
    return checkCommand(context, commands, attempt);
  }
  const reason = ends.get(last);
  if (reason === undefined) return proofs[last] ?? noProof(onItsWay);
  const next =
    sent.length < maxFenceCommands
      ? `the next one is sent in ${Math.ceil((dueMs - waitedMs) / 1_000)} s`
      : 'no other is sent in this term';
  return noProof(`${reason} (command ${sent.length} of ${maxFenceCommands}; ${next})`);
};
