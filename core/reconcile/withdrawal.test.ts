import { expect, test } from 'vitest';
import {
  amber,
  birch,
  fencing,
  makeConfig,
  makeLease,
  makeReport,
  run,
  t,
} from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { Attempt } from '../failover/attempts.ts';
import type { ExecutionName } from '../safety/ids.ts';
import { decideWithdrawal } from './withdrawal.ts';

type Facts = Partial<Parameters<typeof decideWithdrawal>[0]>;

const execution = run('hub-1.t2.cafe');
const owner = fencing().claim;
const move = { basis: 'b', to: birch, lowersFloor: false };
const unplanned: Attempt = { execution, startedMs: 1, askedBy: 'watch', reason: 'Failing.' };
const asking = { ...unplanned, move: { ...move, answerByMs: 9_000 } };
const interrupted = { lease: fencing(), reports: { [birch]: makeReport({ node: birch }) } };
const relinquished = {
  config: makeConfig({ policy: { evidence: ['relinquished', 'attested'] } }),
  lease: fencing(),
  reports: { [amber]: makeReport({ relinquished: { term: t(2), watermark: null } }) },
};

const decide = (facts: Facts, running: ExecutionName[]) =>
  decideWithdrawal(
    {
      config: makeConfig(),
      lease: makeLease(),
      verdict: 'healthy',
      attempts: [],
      history: [],
      reports: {},
      silent: [],
      quarantined: [],
      drains: {},
      loads: {},
      obstacle: null,
      head: 100,
      requested: null,
      nowMs: 10,
      ...facts,
    },
    running,
  );

test('an approval is withdrawn from the execution that asks for it, once the validator signs', () => {
  const attempts = [{ ...unplanned, execution: run('b') }, asking];
  expect(decide({ attempts }, [run('b'), execution])).toEqual({
    reason: 'Recovered',
    message: wording(),
    actions: [{ kind: 'withdraw', execution, purpose: 'approval' }],
  });
});

test('an approval stays if the signatures are those of a standby with its own keys', () => {
  const reports = { [birch]: makeReport({ node: birch, distress: 'KeysActive: it signs' }) };
  expect(decide({ attempts: [asking], reports }, [execution])).toBeNull();
});

test('an approval is withdrawn once an interrupted move can finish without it', () => {
  const attempts = [asking, { ...unplanned, execution: owner }];
  expect(decide({ ...interrupted, attempts }, [execution])).toEqual({
    reason: 'NodeReturned',
    message: wording('term 2'),
    actions: [{ kind: 'withdraw', execution, purpose: 'approval' }],
  });
});

test('an attestation is withdrawn once the holder has given up the term', () => {
  expect(decide(relinquished, [owner])).toEqual({
    reason: 'HolderRelinquished',
    message: wording('term 2'),
    actions: [{ kind: 'withdraw', execution: owner, purpose: 'attestation' }],
  });
});

test.each<[string, Facts, ExecutionName[]]>([
  ['an execution that needs no approval', { attempts: [{ ...unplanned, move }] }, [execution]],
  ['an unrecorded execution that this watcher did not request', {}, [execution]],
  [
    'an unrecorded retry of an interrupted move',
    { ...interrupted, requested: execution },
    [execution],
  ],
  [
    'a retry while the owner of the term runs',
    { ...interrupted, attempts: [asking] },
    [owner, execution],
  ],
  ['an owner whose holder has not relinquished', { ...relinquished, reports: {} }, [owner]],
  ['an owner that has ended', relinquished, []],
  [
    'an owner whose policy accepts no attestation',
    { ...relinquished, config: makeConfig({ policy: { evidence: ['relinquished'] } }) },
    [owner],
  ],
])('nothing is withdrawn from %s', (_, facts, running) => {
  expect(decide(facts, running)).toBeNull();
});
