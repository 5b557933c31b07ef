import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { loweringOrder, type LoweringOrder } from '../../core/failover/lower-floor.ts';
import { covers, isSameMark, watermark, type Watermark } from '../../core/safety/watermark.ts';
import { replaceDurably } from '../../adapters/os/durable.ts';
import { stateOf, type SignState, type StateFile } from '../watermark-file.ts';

/**
 * What this node itself has signed, while its watermark stands at a floor above it. A floor may
 * fall, in the one case that two people approve; what this node has signed never does.
 */

const name = 'own-vote.json';
/**
 * `upTo`: the floor to which the watermark was raised. Where it stands elsewhere, another guard has
 * written it, and this record is not of it.
 */
const record = z.strictObject({ upTo: watermark, signed: z.string().max(4_000).nullable() });

/** `unknown`: it may have signed anything up to its watermark. */
type LastSigned = SignState | null | 'unknown';

const textOf = ({ watermark: mark, detail }: SignState): string =>
  `${JSON.stringify(mark)}\n${JSON.stringify(detail)}\n`;

export class OwnVote {
  readonly #file: string;
  readonly #state: Pick<StateFile, 'load' | 'save'>;

  constructor(of: { readonly stateDir: string; readonly state: Pick<StateFile, 'load' | 'save'> }) {
    this.#file = join(of.stateDir, name);
    this.#state = of.state;
  }

  #read(): z.infer<typeof record> | 'none' | 'unknown' {
    try {
      return record.parse(JSON.parse(readFileSync(this.#file, 'utf8')));
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === 'ENOENT' ? 'none' : 'unknown';
    }
  }

  #signed(state: SignState | null): LastSigned {
    if (state?.detail) return state;
    const kept = this.#read();
    // A new disk: nothing was signed, and nothing was ever forgotten.
    if (state === null) return kept === 'none' ? null : 'unknown';
    if (typeof kept === 'string' || !isSameMark(kept.upTo, state.watermark)) return 'unknown';
    return kept.signed === null ? null : stateOf(kept.signed, this.#file);
  }

  #keep(upTo: Watermark, signed: LastSigned): void {
    const text =
      signed === 'unknown'
        ? '\n'
        : `${JSON.stringify({ upTo, signed: signed && textOf(signed) })}\n`;
    replaceDurably({
      file: this.#file,
      temporary: `${this.#file}.tmp`,
      text,
      what: 'the own last vote',
    });
  }

  /** Before the watermark is raised to a floor. @throws when the disk does not take it. */
  before(floor: Watermark): void {
    const state = this.#state.load();
    if (state === null || !covers(state.watermark, floor)) this.#keep(floor, this.#signed(state));
  }

  /**
   * Lets the watermark fall to the floor that was approved, and never below what this node has
   * signed.
   * @returns false when it stays: the order is of another term or floor, or nobody knows what this
   * node has signed.
   */
  lower({ lowerFloor: { from, to } }: LoweringOrder): boolean {
    const state = this.#state.load();
    const signed = this.#signed(state);
    if (
      state === null ||
      state.detail !== null ||
      signed === 'unknown' ||
      !isSameMark(state.watermark, from) ||
      !covers(from, to)
    ) {
      return false;
    }
    const next =
      signed !== null && covers(signed.watermark, to) ? signed : { watermark: to, detail: null };
    this.#state.save(next);
    this.#keep(next.watermark, signed);
    return true;
  }
}

/** The order in what was handed over with the key of this term, or null. */
export const orderIn = (handover: Buffer, term: number | undefined): LoweringOrder | null => {
  try {
    const order = loweringOrder.parse(JSON.parse(handover.toString('utf8')));
    return order.lowerFloor.term === term ? order : null;
  } catch {
    return null;
  }
};
