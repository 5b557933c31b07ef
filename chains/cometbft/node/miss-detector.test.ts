import { expect, test } from 'vitest';
import { monotonicMs } from '../../../core/safety/time.ts';
import { MissDetector } from './miss-detector.ts';

/** `s`: signed, `-`: missed, `e`: the node returns an error, `h`: signed an hour later. */
const detect = async (commits: string, step = 1): Promise<string> => {
  let nowMs = 0;
  const detector = new MissDetector({
    clock: { monotonicMs: () => monotonicMs(nowMs) },
    rpc: '',
    address: 'A',
    fetchJson: async (_, path) => {
      const height = Number(path.split('=')[1]);
      const commit = commits[height - 1];
      if (commit === 'e') throw new Error('HTTP 500');
      const signatures = [{ block_id_flag: commit === '-' ? 1 : 2, validator_address: 'A' }];
      return { signed_header: { header: { height: String(height) }, commit: { signatures } } };
    },
  });
  let results = '';
  for (let final = 1; final <= commits.length; final += step) {
    if (commits[final - 1] === 'h') nowMs += 3_600_001;
    results += (await detector.check(final + 1, new AbortController().signal)) ? '!' : '.';
  }
  return results;
};

test.each([
  ['three misses are a doubt', 's--s----', '......!!'],
  ['a validator that never signed misses nothing', '-----', '.....'],
  ['a doubt that passed raises the bar', 's---s-----', '...!.....!'],
  ['the bar falls after an hour', 's---sh---', '...!....!'],
  ['an error is no miss', 'seeee', '.....'],
])('%s', async (_, commits, expected) => {
  expect(await detect(commits)).toBe(expected);
});

test('commits between two checks count', async () => {
  expect(await detect('s--s--s--s---', 4)).toBe('...!');
});
