import { describe, expect, test } from 'vitest';
import { makeOutage, nowMs } from '../../test/support/console.ts';
import { fencing, makeConfig, makeLease, systemdChain } from '../../test/support/core.ts';
import type { HistoryEvent } from '../failover/history.ts';
import type { Outage } from '../watch/outage.ts';
import {
  countMissed,
  describeHealth,
  describeOutage,
  describeSigner,
  findEnding,
  formatEnding,
  formatSigningStatus,
  signerUnknown,
  type DisplayHealth,
  type HealthFacts,
} from './signing-status.ts';

const makeFacts = (change: Partial<HealthFacts> = {}): HealthFacts => ({
  validator: 'hub-1',
  config: makeConfig(),
  lease: makeLease(),
  outage: undefined,
  ...change,
});
const notEnrolled = 'nobody; it is not enrolled';
const since = 'No signature since 2026-11-28 04:10:33 UTC. Downtime so far: 2 min.';

test.each<[Partial<HealthFacts>, string]>([
  [{ lease: undefined }, notEnrolled],
  [{ lease: undefined, readErrors: { malformed: null, unreachable: false } }, notEnrolled],
  [{ lease: undefined, readErrors: { malformed: 'bad', unreachable: false } }, signerUnknown],
  [{ lease: fencing() }, 'nobody yet; Baton is making sure that amber has stopped'],
])('says who may sign: %#', (change, signer) => {
  expect(describeSigner(makeFacts(change))).toBe(signer);
});

test.each<[DisplayHealth, string, Partial<HealthFacts>]>([
  ['inactive', 'is not in the active set', {}],
  ['healthy', 'signs', { lease: undefined, outage: makeOutage({ backMs: nowMs }) }],
  ['healthy', 'is moving to another node', { lease: fencing() }],
  ['healthy', 'is moving to another node', { lease: fencing({ phase: 'FENCED' }) }],
  ['failing', 'is down', { lease: fencing() }],
  ['suspect', 'has missed signatures', {}],
  ['suspect', 'has missed signatures', { outage: makeOutage() }],
  ['suspect', 'signs again', { outage: makeOutage({ backMs: nowMs }) }],
])('a validator that is %s %s', (health, text, change) => {
  expect(describeHealth(makeFacts(change), health)).toBe(`hub-1 ${text}.`);
});

test.each<[Partial<Outage>, number | null]>([
  [{}, 43],
  [{ head: 60 }, 0],
  [{ from: null }, null],
  [{ head: null }, null],
  [{ backMs: nowMs }, null],
  [{ state: 'healthy' }, null],
])('counts what an outage has missed: %j', (change, missed) => {
  expect(countMissed(makeOutage(change))).toBe(missed);
});

describe('an outage', () => {
  const advanced = `${since} The chain has advanced by 43, from 61 to 104.`;
  test.each<[string, Partial<HealthFacts>, string | null]>([
    ['is not shown once it signs again', { outage: makeOutage({ backMs: nowMs }) }, null],
    ['has no count while the chain stands still', { outage: makeOutage({ head: 61 }) }, since],
    ['counts no blocks on an unknown chain', { config: undefined }, advanced],
  ])('%s', (_, change, text) => {
    expect(describeOutage(makeFacts({ outage: makeOutage(), ...change }), nowMs)).toBe(text);
  });
  test('counts no blocks on a chain other than CometBFT', () => {
    const config = { ...makeConfig(), chain: systemdChain };
    expect(describeOutage(makeFacts({ outage: makeOutage(), config }), nowMs)).toBe(advanced);
  });
});

test.each<[Partial<Outage>, string]>([
  [{ state: 'healthy' }, ''],
  [{ head: null }, `hub-1 is down. ${since} `],
  [{ state: 'suspect', backMs: nowMs }, 'hub-1 signs again. '],
])('the line above a request shows health only during an outage: %j', (change, health) => {
  expect(formatSigningStatus(makeFacts({ outage: makeOutage(change) }), nowMs)).toBe(
    `${health}Who may sign now: amber, in term 1.`,
  );
});

describe('an ending', () => {
  const moved = { what: 'Moved.', who: 'birch', next: 'baton status', downMs: 7_000 };
  const bare = (what: string) => ({ what, who: null, next: null });

  test('is the last output of Conclude, with its downtime', () => {
    const events = ['First.', 'Second.', 'Moved.'].map((what): HistoryEvent => ({
      type: 'TaskStateExited',
      state: 'Conclude',
      atMs: 0,
      output: JSON.stringify({ ...moved, what }),
    }));
    expect(findEnding({ status: 'SUCCEEDED' }, events)).toEqual(moved);
  });
  test('is otherwise the message of the execution, if it has one', () => {
    expect(findEnding({ status: 'SUCCEEDED', sentence: 'Done.' }, [])).toEqual(bare('Done.'));
    expect(findEnding({ status: 'ABORTED' }, [])).toEqual(bare(''));
  });
  test('has a line for each part that is known', () => {
    expect(formatEnding(moved)).toEqual([
      'Moved.',
      'Downtime: 7 s.',
      'Who may sign now: birch.',
      '  next: baton status',
    ]);
    expect(formatEnding(bare('Stopped.'))).toEqual(['Stopped.']);
  });
});
