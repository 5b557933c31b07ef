import * as z from 'zod';
import { logFailure } from '../../../../adapters/os/failure-log.ts';
import { shortenKey } from '../../../../core/format.ts';
import type { Distress } from '../../../../core/guard/distress.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../../../../core/safety/time.ts';
import { UnsupportedRequests } from '../../../shared/signer/unsupported-requests.ts';
import { forkInfo } from './duties.ts';
import type { BlsOutcome } from './signer.ts';

/** The parts of any request that are safe to show. */
const label = z.object({
  type: z.string().regex(/^\w{1,50}$/),
  fork_info: forkInfo.optional().catch(undefined),
});

/** A client repeats a refused registration in every epoch, until it no longer uses a builder. */
const registrationMs = 3_600_000;

/** Logs and reports refused registrations, and what the signer does not understand. */
export class Refusals {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** By key, for those whose latest registration was refused. */
  readonly #registrations = new Map<string, { reason: string; atMs: MonotonicMs }>();
  readonly #unsupported: UnsupportedRequests;
  /** The kind of the client's latest attestation, if it was not understood. */
  #refusedVote: string | null = null;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
    this.#unsupported = new UnsupportedRequests(clock);
  }

  record(kind: string, reason: string): void {
    if (this.#unsupported.record(kind)) logFailure(`Signing ${kind}`, new Error(reason));
  }

  /** @param reason null if its fee recipient is allowed. */
  onRegistration(key: string, reason: string | null): void {
    if (reason === null) {
      this.#registrations.delete(key);
      return;
    }
    if (!this.#registrations.has(key)) logFailure('Signing a registration', new Error(reason));
    this.#registrations.set(key, { reason, atMs: this.#clock.monotonicMs() });
  }

  /** It is no distress, because the node still attests and proposes. */
  get refusedRegistration(): string | undefined {
    for (const [key, { reason, atMs }] of this.#registrations) {
      const isRecent = elapsedMs(atMs, this.#clock.monotonicMs()) < registrationMs;
      if (isRecent) return `for key ${shortenKey(key)}, ${reason}`;
      this.#registrations.delete(key);
    }
    return undefined;
  }

  onOutcome(body: unknown, outcome: BlsOutcome): void {
    const { type = 'a request without a valid type', fork_info: info } =
      label.safeParse(body).data ?? {};
    // These are no duties: an operator sends them, and sees the refusal.
    if (type === 'VOLUNTARY_EXIT' || type === 'DEPOSIT') return;
    const kind = info ? `${type} of fork ${info.fork.current_version}` : type;
    const isUnsupported = !outcome.ok && outcome.status === 400;
    if (isUnsupported) this.record(kind, outcome.reason);
    if (type.startsWith('ATTESTATION')) this.#refusedVote = isUnsupported ? kind : null;
  }

  /**
   * Missed attestations start a failover. A standby's client requests them too, so its guard knows
   * whether it could do better than the holder, and is not ready otherwise.
   */
  getDistress(isActivated: boolean): Distress | null {
    const { distress } = this.#unsupported;
    if (isActivated || distress === null) return distress;
    if (this.#refusedVote === null) return null;
    return {
      code: 'VotesUnsupported',
      message: `the guard cannot sign its client's attestations (${this.#refusedVote}). Its log has the reason. After a hard fork, run: baton upgrade`,
    };
  }
}
