import { describe, expect, test } from 'vitest';
import { validatorId } from '../../core/safety/ids.ts';
import { monotonicMs } from '../../core/safety/time.ts';
import { idleReportTimeoutMs } from '../queries/reports.ts';
import { v } from '../../test/support/core.ts';
import { makeReports } from '../../test/support/survey-reports.ts';
import { LastReports } from './last-reports.ts';

describe('the previous snapshot', () => {
  test.each([
    [
      'tells nothing before every guard that lives has reported since',
      idleReportTimeoutMs - 1,
      false,
    ],
    ['counts from then on', idleReportTimeoutMs, true],
    ['counts while its reports tell of now', 150_000, true],
    ['is forgotten after that', 150_001, false],
  ])('%s', (_, agoMs, counts) => {
    const cache = new LastReports();
    cache.save(v, makeReports(1), monotonicMs(7_000));
    expect(cache.getPrevious(v, monotonicMs(7_000 + agoMs))).toEqual(
      counts ? makeReports(1) : undefined,
    );
  });
  test('is the last one saved for this validator', () => {
    const cache = new LastReports();
    cache.save(v, makeReports(1), monotonicMs(0));
    cache.save(v, makeReports(2), monotonicMs(0));
    expect(cache.getPrevious(v, monotonicMs(60_000))).toEqual(makeReports(2));
    expect(cache.getPrevious(validatorId.parse('other-1'), monotonicMs(60_000))).toBe(undefined);
  });
});
