import { describe, expect, test } from 'vitest';
import { amber, birch, makeReport } from '../../test/support/core.ts';
import { DistressError, formatDistress, toDistress } from '../guard/distress.ts';
import { reportsUnitDead } from './down-kind.ts';
import {
  findVoidNodes,
  isStopObstacle,
  parseCommand,
  parseEndCode,
  parseEnding,
  parseFailedMove,
  parsePlanNodes,
  reportsDistress,
  unitDead,
} from './legacy-text.ts';

// The texts are literals on purpose: released guards and workflows write exactly these.

describe('distress', () => {
  test.each([
    ['FloorHolds: the chain waits for this validator.', true],
    ['FloorHoldsMore: another code.', false],
    ['ValidatorDown: FloorHolds: quoted in another message.', false],
    ['FloorHolds', false],
    [null, false],
  ])('%s has the code FloorHolds: %s', (distress, expected) => {
    expect(reportsDistress({ distress }, 'FloorHolds')).toBe(expected);
  });

  test('a missing report has none', () => {
    expect(reportsDistress(undefined, 'RecordLost')).toBe(false);
    expect(reportsUnitDead(undefined)).toBe(false);
  });

  test('only one ValidatorDown means that the unit is dead, and guards still write it', () => {
    const distress = 'ValidatorDown: systemd cannot keep the node running.';
    expect(formatDistress(unitDead)).toBe(distress);
    expect(reportsUnitDead({ distress })).toBe(true);
    expect(reportsUnitDead({ distress: 'ValidatorDown: no answer for 5 s.' })).toBe(false);
  });

  test('only TableReplaced voids a membership', () => {
    const reports = {
      [amber]: makeReport({ distress: 'ValidatorDown: 5 s.' }),
      [birch]: makeReport({ node: birch, distress: 'TableReplaced: it is void.' }),
    };
    expect(findVoidNodes(reports)).toEqual([birch]);
    expect(findVoidNodes({ [amber]: undefined, [birch]: makeReport() })).toEqual([]);
  });

  test('an error keeps its code, and is stored as earlier releases stored it', () => {
    const error = new DistressError('OwnKey', 'found.');
    expect(toDistress(error)).toEqual({ code: 'OwnKey', message: 'found.' });
    expect(formatDistress(toDistress(error))).toBe('OwnKey: found.');
    expect(String(error)).toBe('Error: OwnKey: found.');
    expect(toDistress(new Error('EIO: read'))).toEqual({ code: null, message: 'EIO: read' });
  });

  test('is cut to the length that a report allows, and keeps its code', () => {
    const distress = formatDistress({ code: 'RecordLost', message: 'x'.repeat(600) });
    expect(distress).toHaveLength(500);
    expect(reportsDistress({ distress }, 'RecordLost')).toBe(true);
    expect(formatDistress({ code: null, message: 'it does not start' })).toBe('it does not start');
  });
});

test('a client setting is a stop obstacle only with its prefix', () => {
  const isObstacle = (sentence: string): boolean =>
    isStopObstacle({ state: 'on', sentence, fix: '' });
  expect(isObstacle('No stop can be proven: a.service runs tmux.')).toBe(true);
  expect(isObstacle('double_sign_check_height is 10.')).toBe(false);
  expect(isStopObstacle(undefined)).toBe(false);
});

test('the stored code of an attempt wins over its text', () => {
  const end = {
    name: 'Refused',
    atMs: 0,
    what: 'DryRun: nothing was done.',
    next: '',
    answeredBy: [],
    downMs: null,
  };
  expect(parseEndCode(end)).toBe('DryRun');
  expect(parseEndCode({ ...end, code: 'Paused' })).toBe('Paused');
  expect(parseEndCode({ ...end, code: null })).toBe(null);
  expect(parseEndCode({ ...end, what: 'kim denied the plan: no.' })).toBe(null);
});

test('advice is a command only if it starts with a program', () => {
  expect(parseCommand('baton failover hub-1')).toEqual(['baton', 'failover', 'hub-1']);
  expect(parseCommand('sudo systemctl restart a')[0]).toBe('sudo');
  expect(parseCommand('Deploy the stack, then baton status.')).toEqual([]);
});

test('node names come from the plan, never from the reason that an operator typed', () => {
  const plan = `Plan: fence amber (${amber}) for hub-1 in term 2. Reason: evil (${birch})`;
  expect(parsePlanNodes(plan)).toEqual([{ name: 'amber', id: amber }]);
  expect(parsePlanNodes(`amber (${amber}) is not ready.`)).toEqual([]);
  expect(parsePlanNodes(`Refused. Plan: fence amber (${amber})`)).toEqual([]);
  expect(parsePlanNodes(`Plan: fence amber (${amber}) by power (redfish).`)).toEqual([
    { name: 'amber', id: amber },
  ]);
});

test('a final message is split into its parts, or kept whole', () => {
  const message =
    'birch signs. Who may sign now: birch, in term 2. Next: baton status hub-1 (execution hub-1.t1.a)';
  expect(parseEnding(message)).toEqual({
    what: 'birch signs.',
    who: 'birch, in term 2',
    next: 'baton status hub-1',
  });
  expect(parseEnding('Stopped by kim.')).toEqual({
    what: 'Stopped by kim.',
    who: null,
    next: null,
  });
});

test('a message that only quotes a final message is kept whole', () => {
  const what =
    'kim wrote "Done. Who may sign now: birch. Next: rest (execution a)" and stopped it.';
  expect(parseEnding(what)).toEqual({ what, who: null, next: null });
});

test('the stored validator of a failed move wins over the text', () => {
  const message = 'Moved 1 of 3 validators. The move of hub-2 did not succeed: no standby.';
  expect(parseFailedMove({ message })).toBe('hub-2');
  expect(parseFailedMove({ message, failed: 'hub-3' })).toBe('hub-3');
  expect(parseFailedMove({ message: 'The list expired.' })).toBeUndefined();
});
