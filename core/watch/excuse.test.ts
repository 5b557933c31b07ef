import { expect, test } from 'vitest';
import { makeLease, makeReport, proof, t } from '../../test/support/core.ts';
import { noteReports } from '../guard/report-age.ts';
import { findExcuse, findMembersExcuse, type ExcuseFacts } from './excuse.ts';
import { updateOutage } from './outage.ts';

const nowMs = 600_000;
const starting = makeReport({ signing: false, distress: 'Starting: it loads.' });
const ready = makeReport({ signing: true });
const outage = updateOutage(undefined, {
  state: 'failing',
  checks: ['failing'],
  head: 5,
  lastSigned: null,
  nowMs: 50_000,
});
const lease = makeLease({ evidence: proof({ atMs: 0 }) });
const handOver = {
  outage,
  lease,
  holder: starting,
  hasSigned: false,
  isBelowWatermark: false,
  signatureMs: 120_000,
  nowMs,
};
const down = (downKind: 'other' | 'crash-loop' | 'dead' | 'interrupted') => ({
  holder: makeReport({ distress: 'ValidatorDown: no response.', downKind }),
});

test.each<[string, Partial<ExcuseFacts>, boolean]>([
  ['is starting', {}, true],
  ['does not respond yet', down('other'), true],
  ['is catching up', { holder: { ...ready, synced: false } }, true],
  ['waits for old votes to expire', { holder: { ...starting, distress: 'TowerMissing: 9' } }, true],
  ['waits for its watermark', { holder: ready, isBelowWatermark: true }, true],
  ['has just become ready', { holder: ready, outage: { ...outage, readyingMs: 500_000 } }, true],
  ['has long been ready', { holder: ready, outage: { ...outage, readyingMs: 480_000 } }, false],
  ['was ready from the start', { holder: ready }, false],
  ['is ready at the first verdict', { holder: ready, outage: undefined, nowMs: 60_000 }, true],
  ['keeps crashing', { ...down('crash-loop'), isBelowWatermark: true }, false],
  ['is dead', down('dead'), false],
  ['was stopped', down('interrupted'), false],
  ['has never reported', { holder: undefined }, false],
  [
    'is silent',
    { outage: { ...outage, reports: noteReports(undefined, { [starting.node]: starting }, 0) } },
    false,
  ],
  ['has signed', { hasSigned: true }, false],
  ['failed later', { outage: { ...outage, beganMs: 500_000 } }, false],
  ['has had half an hour', { nowMs: 1_800_000 }, false],
  ['is not the first', { lease: { ...lease, term: t(2) } }, false],
])('after the enrolment, a holder that %s', (_, facts, isExcused) => {
  expect(findExcuse({ ...handOver, ...facts }).excuse).toBe(isExcused ? 'HandOver' : undefined);
});

test.each([
  ['KeyInvalid', false, false],
  ['OpenFailed', false, false],
  ['GuardRefused', false, false],
  ['StartRefused', false, false],
  ['CannotSign', false, false],
  ['SignerStopped', true, false],
  ['DutiesRefused', true, false],
  ['CallerRefused', true, false],
  ['HealthUnknown', false, true],
  ['ClientUnreachable', false, true],
])('a first holder that reports %s', (code, signing, isWait) => {
  const holder = makeReport({ signing, floor: lease.term, distress: `${code}: details` });
  const isExcusedAfter = (lastedMs: number): boolean =>
    findExcuse({ ...handOver, holder, outage: { ...outage, readyingMs: nowMs - lastedMs } })
      .excuse === 'HandOver';
  expect([isExcusedAfter(10_000), isExcusedAfter(handOver.signatureMs)]).toEqual([true, isWait]);
});

const member = {
  validator: ready.validator,
  node: ready.node,
  version: 1,
  sealed: null,
  by: 'kim',
  atMs: 0,
};
const silent = { ...outage, reports: noteReports(undefined, { [starting.node]: starting }, 0) };

test.each<[string, Partial<ExcuseFacts>, Partial<typeof member>[], boolean]>([
  ['are starting', {}, [{}, {}], true],
  [
    'have just become ready',
    { holder: ready, outage: { ...outage, readyingMs: 500_000 } },
    [{}],
    true,
  ],
  ['have long been ready', { holder: ready }, [{}], false],
  ['were stopped', down('interrupted'), [{}], false],
  ['cannot open the key', { holder: { ...starting, distress: 'KeyInvalid: x' } }, [{}], false],
  ['are silent', { outage: silent }, [{}], false],
  ['have never reported', { holder: undefined }, [{}], false],
  ['do not exist', {}, [], false],
  ['failed later', { outage: { ...outage, beganMs: 500_000 } }, [{}, { atMs: 490_000 }], false],
  ['have been changed since', {}, [{}, { version: 3 }], false],
])('the first members of an active-active validator %s', (_, change, members, isExcused) => {
  const facts = { ...handOver, ...change };
  const seen = members.map((fields) => ({
    member: { ...member, ...fields },
    report: facts.holder,
  }));
  expect(findMembersExcuse(facts, seen).excuse).toBe(isExcused ? 'HandOver' : undefined);
});
