import * as z from 'zod';
import { logFailure } from '../../../../adapters/os/failure-log.ts';
import type { Distress } from '../../../../core/guard/distress.ts';
import type { Clock } from '../../../../core/safety/time.ts';
import { UnsupportedRequests } from '../../../shared/signer/unsupported-requests.ts';
import { forkInfo } from './duties.ts';
import type { BlsOutcome } from './signer.ts';

/** The parts of any request that are safe to show. */
const label = z.object({
  type: z.string().regex(/^\w{1,50}$/),
  fork_info: forkInfo.optional().catch(undefined),
});

/** Logs and reports the requests that the signer does not understand, as after a hard fork. */
export class Refusals {
  readonly #unsupported: UnsupportedRequests;
  /** The kind of the client's latest attestation, if it was not understood. */
  #refusedVote: string | null = null;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#unsupported = new UnsupportedRequests(clock);
  }

  record(kind: string, reason: string): void {
    if (this.#unsupported.record(kind)) logFailure(`Signing ${kind}`, new Error(reason));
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
