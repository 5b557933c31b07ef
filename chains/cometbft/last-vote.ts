import { isSameMark, type Watermark } from '../../core/safety/watermark.ts';
import { stateOf, type SignState, type StateFile } from '../watermark-file.ts';

/**
 * The last vote of the holder before, for the next one. It may never have left its machine, and be
 * what the chain waits for: then the next holder may give it again, in the very same words and with
 * the very same signature, and nothing else for that height, round and step.
 */

/** Null when this node knows of a last duty no signature. */
export const lastVoteOf = (state: SignState | null): Buffer | null =>
  state?.detail
    ? Buffer.from(`${JSON.stringify(state.watermark)}\n${JSON.stringify(state.detail)}\n`)
    : null;

const read = (bytes: Buffer): SignState | null => {
  try {
    return stateOf(bytes.toString('utf8'), 'the handover');
  } catch {
    return null;
  }
};

/**
 * Keeps the vote where it is exactly the floor of the term, and where this disk knows of nothing at
 * or above it but that floor. Where this node has signed the same duty in other words, neither is
 * given again.
 * @throws when the disk does not take it: then nothing may be signed.
 */
export const takeOver = (
  state: Pick<StateFile, 'load' | 'save'>,
  { floor, handover }: { floor: Watermark; handover: Buffer },
): void => {
  const last = read(handover);
  const own = state.load();
  if (!last?.detail || !isSameMark(last.watermark, floor)) return;
  if (own !== null && !isSameMark(own.watermark, floor)) return;
  if (!own?.detail) state.save(last);
  else if (own.detail.content !== last.detail.content) {
    state.save({ watermark: floor, detail: null });
  }
};
