import { dutiesRefused, type Distress } from '../../../../core/guard/distress.ts';
import { signRequest } from './duties.ts';
import type { BlsOutcome } from './signer.ts';

/** A starting watermark costs the votes of up to three epochs, and one more if the head was late. */
const minEpochs = 5;
/** Three epochs include a whole one, in which each key of the client has had its turn. */
const minEpochsOfUnknownKeys = 3;

/** Notices that a signer which has its keys refuses every attestation. */
export class RefusedVotes {
  /** The target epochs that were refused since the last signature. */
  readonly #epochs = new Set<number>();
  /** Null if the client has asked only for unknown keys. */
  #reason: string | null = null;

  clear(): void {
    this.#epochs.clear();
    this.#reason = null;
  }

  onOutcome(body: unknown, outcome: BlsOutcome): void {
    if (outcome.ok) {
      if (outcome.slashable?.kind === 'vote') this.clear();
      return;
    }
    const { data: duty } = signRequest.safeParse(body);
    // `Refusals` reports what the signer does not understand.
    if (duty?.type !== 'ATTESTATION' || outcome.status === 400) return;
    if (this.#epochs.size >= minEpochs) return;
    this.#epochs.add(duty.attestation.target.epoch);
    if (outcome.status !== 404) this.#reason = outcome.reason;
  }

  get distress(): Distress | null {
    if (this.#epochs.size < (this.#reason === null ? minEpochsOfUnknownKeys : minEpochs))
      return null;
    return dutiesRefused(
      this.#reason ?? 'the client asks only for keys that are not in publicKeys',
    );
  }
}
