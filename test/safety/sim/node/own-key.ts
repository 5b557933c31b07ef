import {
  voteTypes,
  type Proposal,
  type Vote,
} from '../../../../chains/cometbft/node/privval/read.ts';
import { covers, type Watermark } from '../../../../core/safety/watermark.ts';

/** A validator's plain key file and sign state. It signs every duty above that state. */
export class OwnKey {
  readonly publicKey: string;
  #last: Watermark;

  constructor(publicKey: string, state: Watermark) {
    this.publicKey = publicKey;
    this.#last = state;
  }

  sign({ kind, type, height, round }: Vote | Proposal): boolean {
    const voteStep = type === voteTypes.prevote ? 2 : 3;
    const step = kind === 'proposal' ? 1 : voteStep;
    const duty: Watermark = { kind: 'consensus', height: Number(height), round, step };
    if (covers(this.#last, duty)) return false;
    this.#last = duty;
    return true;
  }
}
