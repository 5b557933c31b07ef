import type { FenceIntent } from '../../adapters/aws/failover-records.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { siteOf } from '../../core/config/site.ts';
import { nonceOf } from '../../core/failover/fence-nonce.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { proofOfStop, type Proof } from '../../core/safety/proofs.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import type { Deps } from '../middleware/deps.ts';

/**
 * The commands that stop the recorded active, of one term. One whose end is no proof is followed by
 * another, which has a nonce of its own: a proof names exactly the command that ran. The document
 * is safe to run twice, and on the node one waits for the other.
 */

/** Commands of one term. */
export const mostTries = 6;
/** From one command to the next; it doubles each time. */
const againMs = 10_000;
/**
 * SSM gives a command up by itself: half a minute to deliver it, a minute to run it. One without an
 * end after that is lost.
 */
const lostMs = 100_000;
/** A service that refuses to send is not asked at each look. */
const refusedMs = 1_000;

/** What one invocation knows of the commands by now. */
export interface Tries {
  readonly sent: FenceIntent[];
  /** Why each that has ended is no proof. SSM is asked again in the next invocation only. */
  readonly ends: Map<number, string>;
  /** The last time that a command could not be sent, and why. */
  refused?: { readonly waitedMs: number; readonly reason: string };
}

export interface FenceCommandLook {
  readonly deps: Pick<Deps, 'clock' | 'records' | 'fenceCommand'>;
  readonly config: Pick<ValidatorConfig, 'timing' | 'nodes'>;
  readonly lease: Lease;
  readonly report: NodeReport | undefined;
  readonly waitedMs: number;
  readonly signal: AbortSignal;
}

const none = (reason: string): Proof => ({ outcome: 'none', reason });

/** What was sent in this term, also by an invocation before this one. */
export const readTries = async ({
  deps,
  lease,
  signal,
}: Pick<FenceCommandLook, 'deps' | 'lease' | 'signal'>): Promise<Tries> => {
  const sent: FenceIntent[] = [];
  while (sent.length < mostTries) {
    const found = await deps.records.readFenceIntent(
      lease.validator,
      lease.term,
      signal,
      sent.length,
    );
    if (!found) break;
    sent.push(found);
  }
  return { sent, ends: new Map() };
};

/**
 * The intent first, then the command, then its id: whoever comes after a crash between two of them
 * finds what was sent by its nonce.
 */
const send = async (look: FenceCommandLook, { sent }: Tries, attempt: number): Promise<void> => {
  const { deps, lease, waitedMs, signal } = look;
  const { records, fenceCommand } = deps;
  const nonce = nonceOf(lease, attempt);
  // The first command keeps the stored form that the first release reads.
  const intent = sent[attempt] ?? (attempt === 0 ? { nonce } : { nonce, waitedMs });
  if (!sent[attempt]) {
    await records.writeFenceIntent(lease.validator, lease.term, intent, signal, attempt);
  }
  sent[attempt] = intent;
  const commandId = await fenceCommand.sendOnce(
    {
      node: lease.holder,
      site: siteOf(look.config, lease.holder),
      validator: lease.validator,
      term: lease.term,
      nonce,
    },
    signal,
  );
  sent[attempt] = { ...intent, commandId };
  await records.writeFenceIntent(lease.validator, lease.term, sent[attempt], signal, attempt);
};

/** The proof of one command, or why it is none yet; an end is remembered. */
const resultOf = async (
  look: FenceCommandLook,
  { sent, ends }: Tries,
  attempt: number,
): Promise<Proof> => {
  const { deps, lease, report, signal } = look;
  const ended = ends.get(attempt);
  if (ended !== undefined) return none(ended);
  const { nonce = '', commandId } = sent[attempt] ?? {};
  if (commandId === undefined) return none('the command is not sent yet');
  const result = await deps.fenceCommand.result(
    { commandId, node: lease.holder, site: siteOf(look.config, lease.holder) },
    signal,
  );
  if (result.outcome === 'pending') return none('the command is on its way');
  const proof =
    result.outcome === 'done'
      ? proofOfStop(
          lease,
          {
            instance: lease.holder,
            nonce,
            attempt,
            commandId,
            output: result.output,
            report,
            atMs: deps.clock.epochMs(),
          },
          nonceOf,
        )
      : none(
          `the command ${result.outcome === 'failed' ? 'failed' : 'has an unknown result'}: ${result.reason}`,
        );
  if (proof.outcome === 'none') ends.set(attempt, proof.reason);
  return proof;
};

/** How long after TakeTerm the next command may be sent. */
const nextMs = ({ config }: FenceCommandLook, { sent, ends }: Tries): number => {
  const last = sent.length - 1;
  if (last < 0) return 0;
  const sentMs = sent[last]?.waitedMs ?? config.timing.softFenceMs;
  return sentMs + (ends.has(last) ? againMs * 2 ** last : lostMs);
};

/**
 * The proof of any command of this term, a late one too; sends the first, and the next when the
 * last has come to nothing.
 */
export const stopByCommand = async (look: FenceCommandLook, tries: Tries): Promise<Proof> => {
  const { lease, waitedMs } = look;
  const { sent, ends } = tries;
  if (sent.some(({ nonce }, attempt) => nonce !== nonceOf(lease, attempt))) {
    return none('another execution sent the command of this term');
  }
  const proofs = await Promise.all(sent.map((_, attempt) => resultOf(look, tries, attempt)));
  const proof = proofs.find(({ outcome }) => outcome === 'proof');
  if (proof) return proof;
  const last = sent.length - 1;
  const dueMs = nextMs(look, tries);
  const isUnsent = last >= 0 && sent[last]?.commandId === undefined;
  if (isUnsent || (sent.length < mostTries && waitedMs >= dueMs)) {
    if (tries.refused && waitedMs < tries.refused.waitedMs + refusedMs) {
      return none(tries.refused.reason);
    }
    const attempt = isUnsent ? last : sent.length;
    try {
      await send(look, tries, attempt);
    } catch (error) {
      tries.refused = { waitedMs, reason: (error as Error).message };
      throw error;
    }
    return resultOf(look, tries, attempt);
  }
  const reason = ends.get(last);
  if (reason === undefined) return none('the command is on its way');
  const next =
    sent.length < mostTries
      ? `the next one is sent in ${Math.ceil((dueMs - waitedMs) / 1_000)} s`
      : 'no other is sent in this term';
  return none(`${reason} (command ${sent.length} of ${mostTries}; ${next})`);
};
