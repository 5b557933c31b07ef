import { expect, test } from 'vitest';
import { makeReport, t } from '../../test/support/core.ts';
import { reportsFailedTerm } from './new-holder.ts';

test.each([
  [null, {}, false, false],
  ['KeyInvalid: wrong key', {}, true, true],
  ['KeyInvalid: wrong key', { floor: 1 }, false, false],
  ['OpenFailed: the state check did not pass', {}, true, true],
  ['OpenInterrupted: KMS did not respond', {}, true, true],
  ['SignerStopped: disk full', { signing: true }, true, true],
  ['ProposerNotSet: no fee recipient', { signing: true }, false, false],
  ['finality has not passed 50: it is at 48', {}, false, false],
  ['TowerMissing: it votes only after slot 1422', {}, false, false],
  ['FloorHolds: height 5', {}, false, false],
  ['SetKeysNeeded: sign setKeys', {}, false, false],
  ['Starting: a.service is starting', {}, true, false],
  ['ValidatorDown: a.service has crashed once, and the guard is restarting it.', {}, true, false],
  ['ValidatorDown: a.service has crashed again, and the guard is restarting it.', {}, true, true],
  ['ValidatorDown: a.service keeps restarting.', { signing: true }, true, true],
  ['ValidatorDown: x', { downKind: 'crash-loop' }, true, true],
  ['ValidatorDown: a.service keeps crashing.', { downKind: 'other' }, true, false],
  ['ValidatorDown: a.service keeps crashing.', { signing: true }, true, true],
])(
  '%s %j is a failure of a warm client: %s, of one that must start: %s',
  (distress, rest, warm, cold) => {
    const report = makeReport({ distress, floor: 2, signing: false, ...rest });
    const results = [false, true].map((startsWithTerm) =>
      reportsFailedTerm(report, { term: t(2) }, { startsWithTerm }),
    );
    expect(results).toEqual([warm, cold]);
  },
);
