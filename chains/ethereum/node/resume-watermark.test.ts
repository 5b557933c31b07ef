import { expect, test } from 'vitest';
import { NotReadyError } from '../../../core/guard/distress.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { ResumeWatermark } from './resume-watermark.ts';

const floor = { kind: 'eip3076', slot: 1, source: 0, target: 1 } as const;
const history = (target: number) => ({
  block: { slot: 1, signingRoot: null },
  vote: { source: target - 1, target, signingRoot: null },
});
const whole = { a: history(10), b: history(9) };

test.each([
  ['is whole', whole, {}, true],
  ['lacks a key', { a: whole.a }, {}, false],
  ['is an old copy', { a: history(8), b: history(8) }, {}, false],
  ['may not be on the disk', whole, { exitCode: 1 }, false],
  ['has been used since', whole, { isImported: true }, false],
])('a history that %s after a clean exit', async (_, histories, events, suffices) => {
  const { exitCode, isImported } = { exitCode: 0, isImported: false, ...events };
  const options = {
    clock: new VirtualClock(),
    run: async () => ({ exitCode, stdout: '' }),
    config: {
      chain: { publicKeys: ['a', 'b'], slotsPerEpoch: 32, beacon: 'http://beacon.invalid' },
      paths: { stateDir: tempDirForTest('resume-') },
      timing: { stopMs: 3_000 },
    } as never,
  };
  const before = new ResumeWatermark(options);
  before.onHead(10 * 32 + 5);
  await before.onCleanExit(null);
  if (isImported) before.forget();

  // Without the history it needs the head, which the aborted signal keeps from it.
  const result = await new ResumeWatermark(options)
    .resolve(floor, new Map(Object.entries(histories)), AbortSignal.abort())
    .catch((error: unknown) => error);
  expect(result).toEqual(suffices ? floor : expect.any(NotReadyError));
});
