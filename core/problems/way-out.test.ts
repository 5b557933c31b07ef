import { expect, test } from 'vitest';
import { makeOutage, makeSnapshot } from '../../test/support/console.ts';
import { amber, makeLease, makeReport, run, t } from '../../test/support/core.ts';
import { adviseUnfenceable } from './way-out.ts';

test.each([
  ['a fence without proof', true, 'current', 'Unfenceable'],
  ['a failed release', false, 'current', null],
  ['a fence without proof in an earlier term', false, 'earlier', 'Unfenceable'],
])(
  'a holder with a dead client after %s calls for attestations: %s',
  (_, isAdvised, execution, code) => {
    const end = {
      name: 'NotSigning',
      code,
      atMs: 1,
      what: '',
      next: '',
      answeredBy: [],
      downMs: null,
    };
    const snapshot = makeSnapshot({
      lease: makeLease({ phase: 'RELEASED', term: t(3), claim: run('current') }),
      outage: makeOutage(),
      attempts: [{ execution: run(execution), startedMs: 0, askedBy: 'watch', reason: '', end }],
    });
    const reports = {
      ...snapshot.reports,
      [amber]: makeReport({ distress: 'ValidatorDown: it has exited' }),
    };
    expect(adviseUnfenceable({ ...snapshot, reports }) !== null).toBe(isAdvised);
  },
);
