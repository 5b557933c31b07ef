import { createPublicKey, verify } from 'node:crypto';
import type { Watermark } from '../../../../core/safety/watermark.ts';
import {
  readRequest,
  type Proposal,
  type Vote,
} from '../../../../chains/cometbft/node/privval/read.ts';
import { Signer } from '../../../../chains/cometbft/node/privval/signer.ts';
import { signBytes, signedFrame } from '../../../../chains/cometbft/node/privval/write.ts';
import type { SignState, StateFile } from '../../../../chains/shared/signer/watermark-file.ts';
import { toPrivateKey } from '../../../../adapters/os/ed25519.ts';
import { requestBytes } from '../privval.ts';
import { mutateBytes } from '../mutate.ts';
import { ensure, target } from '../target.ts';
import { isFrameRefusal } from './frames.ts';

/**
 * Fuzzes a signer with decoded requests. It must sign nothing below its starting watermark, and
 * never two messages for one duty.
 */

interface Input {
  readonly requests: readonly Buffer[];
  readonly floorHeight: number;
  /** The signer restarts from its saved state before this request. */
  readonly restartAt: number;
}

const seed = Buffer.alloc(32, 3);
const publicKey = createPublicKey(toPrivateKey(seed));

class Memory implements Pick<StateFile, 'load' | 'loadPossiblyStale' | 'save'> {
  state: SignState | null = null;
  load(): SignState | null {
    return this.state;
  }
  loadPossiblyStale(): SignState | null {
    return this.state;
  }
  save(state: SignState): void {
    this.state = JSON.parse(JSON.stringify(state)) as SignState;
  }
}

const createSigner = (memory: Memory, startingWatermark: Watermark): Signer => {
  const signer = new Signer({
    chainId: 'c',
    state: memory as unknown as StateFile,
    isOpen: () => true,
  });
  signer.load(Buffer.from(seed), startingWatermark);
  return signer;
};

const getStep = (duty: Vote | Proposal): number => (duty.kind === 'proposal' ? 1 : duty.type + 1);
const formatBlock = ({ blockId }: Vote | Proposal): string =>
  [
    Buffer.from(blockId.hash).toString('hex'),
    blockId.parts.total,
    Buffer.from(blockId.parts.hash).toString('hex'),
  ].join('/');
const formatContent = (duty: Vote | Proposal): string =>
  duty.kind === 'proposal' ? `${duty.polRound} ${formatBlock(duty)}` : formatBlock(duty);

export const signer = target<Input>({
  name: 'privval-signer',
  about:
    'chains/cometbft/node/privval/signer.ts on what read.ts read, and the response frames of write.ts',
  refuses: isFrameRefusal,
  make: (random, valid) => ({
    floorHeight: random.pick([0, 4, 5]),
    restartAt: random.below(12),
    requests: Array.from({ length: random.between(1, 3) }, () => {
      const bytes = requestBytes(random, valid);
      return valid || !random.once(4) ? bytes : mutateBytes(random, bytes);
    }),
  }),
  run: ({ requests, floorHeight, restartAt }) => {
    const startingWatermark: Watermark = {
      kind: 'consensus',
      height: floorHeight,
      round: 1,
      step: 2,
    };
    const memory = new Memory();
    let signer = createSigner(memory, startingWatermark);
    const signed = new Map<string, string>();
    let highest: readonly [number, number, number] = [floorHeight, 1, 2];
    for (const [index, bytes] of requests.entries()) {
      if (index === restartAt) signer = createSigner(memory, startingWatermark);
      const request = readRequest(bytes);
      if (request.kind !== 'sign') continue;
      const { duty } = request;
      const outcome = signer.sign(duty, request.chainId);
      if (!outcome.ok) continue;
      const position = [Number(duty.height), duty.round, getStep(duty)] as const;
      const [height, round, step] = position;
      const name = position.join('/');
      ensure(request.chainId === 'c', 'signed for another chain');
      ensure(
        duty.kind === 'proposal' ? duty.type === 32 : duty.type === 1 || duty.type === 2,
        'signed a duty of no known type',
      );
      ensure(Number.isSafeInteger(height) && height > 0 && round >= 0, 'signed at no height');
      const above =
        height > highest[0] ||
        (height === highest[0] &&
          (round > highest[1] || (round === highest[1] && step > highest[2])));
      const before = signed.get(name);
      ensure(above || before !== undefined, `signed ${name} at or below ${highest.join('/')}`);
      ensure(
        before === undefined || before === formatContent(duty),
        `signed two contents for ${name}`,
      );
      if (above) highest = position;
      signed.set(name, formatContent(duty));
      // Verifying a signature takes longer than everything else, so verify only a sample.
      if (bytes.length % 16 === 0) {
        ensure(
          verify(
            null,
            signBytes(duty, 'c', outcome.signed.timestamp),
            publicKey,
            outcome.signed.signature,
          ),
          'the signature is not for the requested duty',
        );
      }
      ensure(
        memory.state !== null &&
          JSON.stringify(memory.state.watermark).includes(`"height":${highest[0]},`),
        'the advance is not in the state',
      );
      ensure(signedFrame(duty, outcome.signed).length > 64, 'the response has no signature');
    }
    return 'accepted';
  },
});
