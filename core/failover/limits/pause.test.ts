import { describe, expect, test } from 'vitest';
import { errorNamed, wording } from '../../../test/support/message-matchers.ts';
import { epochMs } from '../../safety/time.ts';
import { getActivePause, maxPauseMs, parseDuration, pauseRecord, type Pause } from './pause.ts';

const pause: Pause = { by: 'robin', reason: 'Upgrade.', atMs: 1 };

describe('a pause', () => {
  test('without an end stays in effect, as older versions wrote it', () => {
    expect(getActivePause(pause, epochMs(1e15))).toBe(pause);
    expect(pauseRecord.parse(pause)).toStrictEqual(pause);
  });
  test.each([
    [999, true],
    [1_000, false],
    [1_001, false],
  ])('until 1000 is in effect at %i: %s', (now, holds) => {
    const ending = { ...pause, untilMs: 1_000 };
    expect(getActivePause(ending, epochMs(now))).toBe(holds ? ending : undefined);
  });
  test('that is absent has no effect', () => {
    expect(getActivePause(undefined, epochMs(1))).toBe(undefined);
  });
  test.each([{ untilMs: -1 }, { untilMs: 1.5 }, { untilMs: '1' }, { forMs: 1 }])(
    'with %j is invalid',
    (overrides) => {
      expect(pauseRecord.safeParse({ ...pause, ...overrides }).success).toBe(false);
    },
  );
  test('may end at time 0', () => {
    expect(pauseRecord.safeParse({ ...pause, untilMs: 0 }).success).toBe(true);
  });
});

describe('parseDuration', () => {
  test.each([
    ['30s', 30_000],
    ['15m', 900_000],
    ['2h', 7_200_000],
    ['3d', 259_200_000],
    ['30d', maxPauseMs],
    ['2592000s', maxPauseMs],
  ])('%s', (text, ms) => {
    expect(parseDuration(text, '--for')).toBe(ms);
  });
  test.each([
    '',
    '2',
    'h',
    '0h',
    '02h',
    '-2h',
    '1.5h',
    '2 h',
    ' 2h',
    '2h ',
    '2H',
    '2w',
    '2h30m',
    '12345678s',
    '2h\n',
  ])('%j is invalid', (text) => {
    expect(() => parseDuration(text, '--for')).toThrow(
      expect.objectContaining({
        code: 'InputInvalid',
        field: '--for',
        message: wording(),
        fix: wording('--for'),
      }) as Error,
    );
  });
  test.each(['31d', '2592001s', '9999999d'])('%s is too long', (text) => {
    expect(() => parseDuration(text, '--for')).toThrow(errorNamed('InputInvalid', '--for', text));
  });
});
