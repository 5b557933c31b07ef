import { createHash } from 'node:crypto';
import { appendFileSync, writeFileSync } from 'node:fs';
import { Tag } from '../../../adapters/os/tag.ts';
import type { KeyHistory } from '../../../chains/ethereum/protocol/eip3076.ts';

export const makeKeys = (count: number): string[] =>
  Array.from(
    { length: count },
    (_, index) => `0x${createHash('sha384').update(String(index)).digest('hex')}`,
  );

/** The history of a key whose last vote has this target. */
export const votedIn = (target: number): KeyHistory => ({
  block: { slot: 10, signingRoot: null },
  vote: {
    source: target - 1,
    target,
    signingRoot: `0x${createHash('sha256').update(String(target)).digest('hex')}`,
  },
});

/** Writes the file and tag that releases up to 0.4 leave when keys vote in epochs 1 to `epochs`. */
export const writeLongHistory = (options: {
  readonly file: string;
  readonly chain: string;
  readonly epochs: number;
  readonly getVoters: (epoch: number) => readonly string[];
}): void => {
  const { file, chain, epochs, getVoters } = options;
  const header = `${JSON.stringify({ baton: 'eip3076', chain })} \n`;
  const hash = createHash('sha256').update(header);
  writeFileSync(file, header);
  for (let epoch = 1; epoch <= epochs; epoch += 1) {
    const fields = JSON.stringify(votedIn(epoch)).slice(1);
    const text = getVoters(epoch)
      .map((key) => `{"key":"${key}",${fields}\n`)
      .join('');
    hash.update(text);
    appendFileSync(file, text);
  }
  new Tag(file).write(hash.digest('hex').slice(0, 16));
};
