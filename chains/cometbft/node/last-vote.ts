import { isSameWatermark, type Watermark } from '../../../core/safety/watermark.ts';
import {
  parseSignState,
  type SignState,
  type StateFile,
} from '../../shared/signer/watermark-file.ts';

/**
 * Hands the previous holder's last vote to the next one. The vote may never have left its machine,
 * and the chain may be waiting for it. The next holder may then repeat it with identical content
 * and signature, and sign nothing else for that height, round and step.
 */

/** Returns null if this node has no signature for its last duty. */
export const encodeLastVote = (state: SignState | null): Buffer | null =>
  state?.detail
    ? Buffer.from(`${JSON.stringify(state.watermark)}\n${JSON.stringify(state.detail)}\n`)
    : null;

const parseHandover = (bytes: Buffer): SignState | null => {
  try {
    return parseSignState(bytes.toString('utf8'), 'the handover');
  } catch {
    return null;
  }
};

/**
 * Stores the vote if it is exactly the term's starting watermark, and this disk has no other
 * watermark. If this node signed the same duty with different content, neither vote is repeated.
 * @throws if the write fails, in which case nothing may be signed.
 */
export const adoptLastVote = (
  state: Pick<StateFile, 'load' | 'save'>,
  { floor, handover }: { floor: Watermark; handover: Buffer },
): void => {
  const last = parseHandover(handover);
  const own = state.load();
  if (!last?.detail || !isSameWatermark(last.watermark, floor)) return;
  if (own !== null && !isSameWatermark(own.watermark, floor)) return;
  if (!own?.detail) state.save(last);
  else if (own.detail.content !== last.detail.content) {
    state.save({ watermark: floor, detail: null });
  }
};
