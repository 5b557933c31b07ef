import { describe, expect, test } from 'vitest';
import { gatherSample, keepRelevantSamples, trimSamples } from './gather.ts';
import type { Observation, Sample } from './verdict.ts';

const rule = { failing: 3, window: 4, healthy: 3, vantages: 2 };
const sample = (east: Observation, west: Observation = east): Sample => ({
  observations: { east, west },
});
const signed = sample('signing');
const missed = sample('failing');
const blind = sample('unobservable');
const halted = sample('halted');
const eastMissed = sample('failing', 'unobservable');
const westMissed = sample('unobservable', 'failing');

describe('a sample', () => {
  test('spans rounds until enough vantages have seen the miss', () => {
    const waiting = { sample: null, uncounted: ['east'] };
    expect(gatherSample({ sample: eastMissed, idle: ['west'] }, [], rule)).toEqual(waiting);
    expect(gatherSample({ sample: blind, idle: ['east', 'west'] }, ['east'], rule)).toEqual(
      waiting,
    );
    expect(gatherSample({ sample: westMissed, idle: ['east'] }, ['east'], rule)).toEqual({
      sample: missed,
      uncounted: [],
    });
  });
  test.each<[string, Sample, string[]]>([
    ['a signature', sample('signing', 'unobservable'), []],
    ['a halt', halted, []],
    ['too few vantages that respond', eastMissed, []],
    ['the loss of the vantage that saw the miss', blind, ['west']],
  ])('is complete at %s', (_, seen, idle) => {
    expect(gatherSample({ sample: seen, idle }, ['east'], rule)).toEqual({
      sample: seen,
      uncounted: [],
    });
  });
  test('waits while no duty is due, even if only one vantage responds', () => {
    expect(gatherSample({ sample: blind, idle: ['west'], noDuty: 'not-due' }, [], rule)).toEqual({
      sample: null,
      uncounted: [],
    });
  });
});

test.each<[string, Sample[], Sample[]]>([
  ['keeps the newest', [missed, missed, blind, signed, missed], [signed, missed]],
  ['keeps a miss among them once', [signed, missed, blind], [missed, blind]],
  [
    'keeps the last miss before a loss of sight',
    [signed, missed, blind, blind, halted],
    [missed, blind, halted],
  ],
  ['drops a miss that a signature refuted', [missed, signed, blind, blind], [blind, blind]],
  ['adds nothing if no duty was seen', [halted, blind, blind], [blind, blind]],
])('trimming to two samples %s', (_, samples, expected) => {
  expect(trimSamples(samples, 2)).toEqual(expected);
});

test('a round without a duty ends a halt or a loss of sight, and leaving the set ends everything', () => {
  const samples = [signed, halted, eastMissed, blind];
  expect(keepRelevantSamples(samples, null)).toEqual(samples);
  expect(keepRelevantSamples(samples, 'not-due')).toEqual([signed, eastMissed]);
  expect(keepRelevantSamples(samples, 'inactive')).toEqual([]);
});
