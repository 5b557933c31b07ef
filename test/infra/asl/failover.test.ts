import aslValidator from 'asl-validator';
import { afterAll, describe, expect, test } from 'vitest';
import { parseEnding, parseNewHolderFailure } from '../../../core/compat/legacy-text.ts';
import { throwawayPrefix } from '../../../core/self-test/ids.ts';
import { signerUnknown } from '../../../core/view/signing-status.ts';
import type { TaskCall } from '../../../local/asl/interpreter.ts';
import { amber, birch, cedar } from '../../support/core.ts';
import {
  approved,
  definition,
  denied,
  driven,
  execute,
  exhausted,
  happy,
  proceed,
  reached,
  refused,
  text,
  type Script,
  type Step,
} from './harness.ts';

/** Runs the real state machine, and reaches every state and every end. */

const ending = ['Conclude', 'Concluded', 'WhichEnd'];
const attestable = exhausted({ attestable: true });
const holderAlive = exhausted({ holderAlive: true });
const reinstated = { ...driven, term: 3, holder: amber, sentence: 'Back.' };
/** Verify's result when the new holder was not seen signing in time. */
const late = { state: 'exhausted', pass: 40, waitedMs: 120_000, baseline: 40, sentence: 'No.' };

/** The input of each call that a state made. */
const sentTo = (calls: readonly TaskCall[], name: string): Record<string, unknown>[] =>
  calls
    .filter(({ state }) => state === name)
    .map(({ args }) => (args as { Payload: Record<string, unknown> }).Payload);

test('the candidate signs', async () => {
  const { result, states, tookMs } = await execute({});
  expect(result).toEqual({
    status: 'SUCCEEDED',
    output: {
      validator: 'hub-1',
      term: 2,
      holder: birch,
      sentence: `${birch} signs for hub-1 in term 2. Back. Who may sign now: as read. Next: baton status hub-1 (execution one)`,
    },
  });
  expect(states).toEqual([
    'Planned',
    'Assess',
    'Assessed',
    'CheckBeforeAsking',
    'RequestApproval',
    'Approved',
    'CheckRelease',
    'TakeTerm',
    'Taken',
    'Fence',
    'Fenced',
    'Fence',
    'Fenced',
    'ReleaseKey',
    'Verify',
    'Verified',
    'Verify',
    'Verified',
    'Settle',
    'Settled',
    'Quarantine',
    'Rejoin',
    ...ending,
    'Done',
  ]);
  expect(tookMs).toBe(60_000);
});

test('a plan that needs no approval takes the term immediately', async () => {
  const { states } = await execute({ Assess: [{ ...proceed, approvalRequired: false }] });
  expect(states.slice(0, 5)).toEqual(['Planned', 'Assess', 'Assessed', 'CheckRelease', 'TakeTerm']);
});

test.each([
  ['KeyMissing', false],
  ['KeyServiceFailed', false],
  ['Lambda.TooManyRequestsException', true],
  ['InputInvalid', true],
])('after a dry run that fails with %s, approvers are asked: %s', async (error, isAsked) => {
  const { states } = await execute({ CheckBeforeAsking: [{ throws: error }] });
  expect([states.includes('RequestApproval'), states.includes('CallPerson')]).toEqual([
    isAsked,
    !isAsked,
  ]);
});

describe("the self-test's throwaway validator", () => {
  const throwaway = { validator: `${throwawayPrefix}1-a` };
  const failing = { Assess: [{ throws: 'AccessDenied' }] };

  test('alerts nobody and fails no execution, even if a step fails', async () => {
    const { result, states } = await execute(failing, throwaway);
    expect(states.slice(-3)).toEqual(['Conclude', 'Concluded', 'SelfTested']);
    expect(result.status).toBe('SUCCEEDED');
  });
  test('is not a validator whose id only resembles it', async () => {
    const { result, states } = await execute(failing, { validator: `x-${throwawayPrefix}1` });
    expect(states).toContain('CallPerson');
    expect(result.status).toBe('FAILED');
  });
  test('runs the newest functions while others run the stable ones', async () => {
    const { calls } = await execute({}, throwaway, 'hub-2');
    expect(JSON.stringify(calls)).not.toContain(':stable');
  });
});

describe('a planned move', () => {
  // The test clock starts at 2023-11-14T22:13:20Z.
  const window = {
    kind: 'switchover',
    to: birch,
    notBefore: '2023-11-15T00:13:20Z',
    notAfter: '2023-11-15T00:28:20Z',
  };
  test('waits for its window, and is assessed only then', async () => {
    const { result, states, calls, tookMs } = await execute(
      { Assess: [{ ...proceed, approvalRequired: false }] },
      window,
    );
    expect(states.slice(0, 4)).toEqual(['Planned', 'AwaitWindow', 'Assess', 'Assessed']);
    expect(calls[0]).toMatchObject({
      state: 'Assess',
      args: { Payload: { ...window, execution: 'one' } },
    });
    expect(tookMs).toBe(2 * 3_600_000 + 60_000);
    expect(result.status).toBe('SUCCEEDED');
  });
  test('whose window is already open starts immediately', async () => {
    const { states, tookMs } = await execute({}, { ...window, notBefore: '2023-11-14T22:00:00Z' });
    expect(states.slice(0, 3)).toEqual(['Planned', 'AwaitWindow', 'Assess']);
    expect(tookMs).toBe(60_000);
  });
  test('that was cancelled ends without paging or changing anything', async () => {
    const { result, states } = await execute({ Assess: [refused('Cancelled')] }, window);
    expect(result).toEqual({
      status: 'SUCCEEDED',
      output: {
        validator: 'hub-1',
        sentence:
          'No. Nothing was changed. Who may sign now: as read. Next: baton status hub-1 (execution one)',
      },
    });
    expect(states).toEqual([
      'Planned',
      'AwaitWindow',
      'Assess',
      'Assessed',
      ...ending,
      'Cancelled',
    ]);
  });
  test('that missed its window pages an operator', async () => {
    const { result, states } = await execute({ Assess: [refused('WindowOver')] }, window);
    expect([result.status, ...states.slice(4)]).toEqual([
      'FAILED',
      'Conclude',
      'Concluded',
      'CallPerson',
      'WhichEnd',
      'Refused',
    ]);
  });
});

describe('a move that waits until nothing is due', () => {
  const later = (seconds: number, waitedMs: number): Step => ({
    state: 'later',
    seconds,
    waitedMs,
    sentence: 'Later.',
  });
  const script = { TakeTerm: [later(20, 20_000), later(5, 25_000), ...(happy['TakeTerm'] ?? [])] };
  test("passes the previous result back to Assess, and Fence's wait starts at zero", async () => {
    const { result, states, calls, tookMs } = await execute(script);
    expect(result.status).toBe('SUCCEEDED');
    expect(states.slice(6, 17)).toEqual([
      'CheckRelease',
      'TakeTerm',
      'Taken',
      'AwaitQuiet',
      'CheckRelease',
      'TakeTerm',
      'Taken',
      'AwaitQuiet',
      'CheckRelease',
      'TakeTerm',
      'Taken',
    ]);
    expect(sentTo(calls, 'TakeTerm').map((item) => item['quiet'])).toEqual(
      [0, 20_000, 25_000].map((waitedMs) => ({ waitedMs, notAfter: null })),
    );
    expect(sentTo(calls, 'Fence')[0]?.['waitedMs']).toBe(0);
    expect(tookMs).toBe(85_000);
  });
  test('passes on the end of its window', async () => {
    const notAfter = '2023-11-15T00:28:20Z';
    const { calls } = await execute(script, {
      kind: 'switchover',
      to: birch,
      notBefore: '2023-11-14T22:00:00Z',
      notAfter,
    });
    expect(sentTo(calls, 'TakeTerm')[2]?.['quiet']).toEqual({ waitedMs: 25_000, notAfter });
  });
  test('is refused when something has changed meanwhile', async () => {
    const { result, states } = await execute({
      TakeTerm: [later(20, 20_000), { throws: 'StaleTerm' }],
    });
    expect(result).toMatchObject({ status: 'FAILED', error: 'StaleTerm' });
    expect(states).not.toContain('Fence');
  });
});

test('a holder that relinquished its term gets a new one, without a fence', async () => {
  const { result, states } = await execute({
    TakeTerm: [{ state: 'taken', ...driven, holder: amber, candidate: amber, sentence: 'Took.' }],
    Reinstate: [{ ...driven, term: 3, holder: amber, sentence: 'Again.' }],
  });
  expect(result).toMatchObject({ status: 'SUCCEEDED', output: { holder: amber, term: 3 } });
  expect(states).toContain('Reinstate');
  expect(states.slice(-6)).toEqual(['Settle', 'Settled', ...ending, 'Done']);
  expect(states).not.toContain('Fence');
});

test('Reinstate is repeated while the holder stops, and only then gets the time so far', async () => {
  const stopping = { ...reinstated, term: 2, state: 'stopping', waitedMs: 8_000 };
  const { result, calls } = await execute({
    TakeTerm: [{ state: 'taken', ...driven, holder: amber, candidate: amber, sentence: 'Took.' }],
    Reinstate: [stopping, reinstated],
  });
  expect(result).toMatchObject({ status: 'SUCCEEDED', output: { holder: amber, term: 3 } });
  expect(sentTo(calls, 'Reinstate').map(({ term, waitedMs }) => [term, waitedMs])).toEqual([
    [2, undefined],
    [2, 8_000],
  ]);
});

describe('a release that fails', () => {
  const switchover = { ...proceed, plan: { ...proceed.plan, kind: 'switchover' } };
  const failing = (error: string): Script => ({
    ReleaseKey: [{ throws: error }],
    ReinstateIfAlive: [reinstated],
  });

  test.each([
    ['planned move', 'WatermarkUnknown', 0],
    ['failover', 'WatermarkUnknown', 10],
    ['planned move', 'KeyServiceFailed', 3],
    ['failover', 'CandidateNotReady', 30],
    ['failover', 'KeyServiceFailed', 180],
    ['failover', 'EvidenceRefused', 0],
  ])('in a %s with %s reinstates the holder after %i s', async (kind, error, seconds) => {
    const { result, tookMs, states } = await execute({
      ...failing(error),
      Assess: [kind === 'failover' ? proceed : switchover],
    });
    expect(result).toMatchObject({ error: 'Reinstated' });
    for (const fact of [birch, amber, 'term 3', `${error}: because.`]) {
      expect(result).toHaveProperty('cause', expect.stringContaining(fact));
    }
    expect(tookMs).toBe(seconds * 1_000);
    expect(states).toContain('CallPerson');
  });
  test('ends with its own error if the holder is not alive', async () => {
    const { result } = await execute({ ReleaseKey: [{ throws: 'WatermarkUnknown' }] });
    expect(result).toMatchObject({
      error: 'ReleaseFailed',
      cause: expect.stringContaining('WatermarkUnknown: because.') as string,
    });
  });
  test('reinstates nobody while the fleet is frozen', async () => {
    expect((await execute(failing('FleetFrozen'))).states).not.toContain('ReinstateIfAlive');
  });
  test('goes on with the new holder if it was written after all', async () => {
    const { result } = await execute({
      ReleaseKey: [{ throws: 'Odd' }, ...happy['ReleaseKey']!],
      ReinstateIfAlive: [{ throws: 'StaleTerm' }],
    });
    expect(result).toMatchObject({ output: { holder: birch, term: 2 } });
  });
  test('asks only once whether it was written', async () => {
    const { result, calls } = await execute({
      ReleaseKey: [{ throws: 'Odd' }],
      ReinstateIfAlive: [{ throws: 'StaleTerm' }],
    });
    expect(result).toMatchObject({ error: 'StaleTerm' });
    expect(sentTo(calls, 'ReleaseKey')).toHaveLength(2);
  });
});

describe.each([
  ['is not seen in time', late],
  ['reports a failure', { ...late, state: 'pending', failure: 'its client is down.' }],
])('a reinstated holder that %s', (_, verdict) => {
  test.each<[string, string | null, Script]>([
    ['a fence without proof', 'Unfenceable', { Fence: [holderAlive] }],
    ['a failed release', null, { ReleaseKey: [{ throws: 'Odd' }] }],
    ['an error in Fence', null, { Fence: [{ throws: 'Odd' }] }],
  ])('after %s ends with the code %s', async (_cause, refusal, script) => {
    const { calls } = await execute({
      ...script,
      Reinstate: [reinstated],
      ReinstateIfAlive: [reinstated],
      Verify: [verdict],
    });
    expect(sentTo(calls, 'Conclude')).toMatchObject([{ end: 'NotSigning', refusal }]);
  });
});

test('a living holder is reinstated if Fence itself fails', async () => {
  const { result, states } = await execute({
    Fence: [{ throws: 'Odd' }],
    ReinstateIfAlive: [reinstated],
  });
  expect(result).toMatchObject({ error: 'Reinstated' });
  expect(states).not.toContain('ReleaseKey');
});

test('a holder that needs a proof against itself is fenced, and Assess then plans its new term', async () => {
  const plan = { ...proceed.plan, candidate: amber };
  const { result, states } = await execute({
    Assess: [
      { ...proceed, plan: { ...plan, fencesHolder: true } },
      { ...proceed, plan, approvalRequired: false },
    ],
    TakeTerm: [{ state: 'taken', ...driven, holder: amber, candidate: amber, sentence: 'Took.' }],
    Reinstate: [reinstated],
  });
  const steps = ['Assess', 'Fenced', 'Reinstate', 'ReleaseKey'];
  expect(result.status).toBe('SUCCEEDED');
  expect(states.filter((state) => steps.includes(state))).toEqual([
    'Assess',
    'Fenced',
    'Fenced',
    'Assess',
    'Reinstate',
  ]);
});

describe('a holder whose guard a fence command has stopped', () => {
  const restart = { term: 2, claim: 'earlier', node: amber };
  const nobody = { ...(refused('CandidateNotReady') as object), restart };

  test('is restarted, and Assess plans again', async () => {
    const { result, calls } = await execute({
      Assess: [nobody, proceed],
      RestartHolder: happy['Rejoin']!,
    });
    expect(result.status).toBe('SUCCEEDED');
    expect(sentTo(calls, 'RestartHolder')).toEqual([
      { ...restart, validator: 'hub-1', restartFor: 'one' },
    ]);
    const [first, second] = sentTo(calls, 'Assess');
    expect(second).toEqual(first);
  });
  test.each<Step>([
    { state: 'rejoined', sentence: 'Back.' },
    { state: 'quarantined', sentence: 'No answer.' },
    { throws: 'InputInvalid' },
  ])('is tried once, and then the refusal stands: %j', async (step) => {
    const { calls } = await execute({ Assess: [nobody], RestartHolder: [step] });
    expect(sentTo(calls, 'RestartHolder')).toHaveLength(1);
    expect(sentTo(calls, 'Conclude')).toMatchObject([{ refusal: 'CandidateNotReady' }]);
  });
});

describe('a term that was left RELEASED', () => {
  const settling = (oldHolder: string | null): Script => ({
    Assess: [
      {
        decision: 'refused',
        code: 'Recovered',
        sentence: 'It signs.',
        next: 'baton status hub-1',
        settle: { term: 2, claim: 'earlier', holder: birch, oldHolder, quarantineSeconds: 1 },
      },
    ],
  });

  test.each([
    [amber, ['Assess', 'Verify', 'Verify', 'Settle', 'Rejoin', 'Conclude']],
    [null, ['Assess', 'Verify', 'Verify', 'Settle', 'Conclude']],
  ])('is settled under its own claim, with the old holder %s', async (oldHolder, tasks) => {
    const { result, calls } = await execute(settling(oldHolder));
    expect(result).toMatchObject({ status: 'SUCCEEDED', output: { holder: birch, term: 2 } });
    expect(calls.map(({ state }) => state)).toEqual(tasks);
    expect(sentTo(calls, 'Settle')).toEqual([{ validator: 'hub-1', term: 2, claim: 'earlier' }]);
  });
  test('is not moved if Verify sees no signature', async () => {
    const { result, states } = await execute({ ...settling(amber), Verify: [late] });
    expect(result).toMatchObject({ error: 'NotSigning' });
    expect(states).not.toContain('Reassess');
  });
});

test("Fence's wait is counted from the new term, over its own passes", async () => {
  const { calls } = await execute({});
  const waited = sentTo(calls, 'Fence').map((input) => input['waitedMs']);
  expect(waited).toEqual([0, 3_000]);
});

test.each<[string, Step]>([
  ['is requested', { approvalId: 'a'.repeat(32), sentence: 'Waiting.' }],
  ['cannot be requested', { throws: 'ApproverNotAllowed' }],
])('Fence goes on when the approval of a power cut %s', async (_, step) => {
  const { calls, result } = await execute({
    Fence: [
      { state: 'pending', neighbours: ['hub-2'], pass: 2, waitedMs: 12_000, sentence: 'Shared.' },
      { state: 'fenced', kind: 'powered-off', pass: 3, waitedMs: 15_000, sentence: 'Off.' },
    ],
    RequestCutApproval: [step],
  });
  expect(sentTo(calls, 'RequestCutApproval')).toMatchObject([
    { purpose: 'power', term: 2, neighbours: ['hub-2'] },
  ]);
  expect(result.status).toBe('SUCCEEDED');
});

test('an attestation goes back to Fence, which validates it', async () => {
  const { calls, result } = await execute({
    Fence: [
      attestable,
      { state: 'fenced', kind: 'attested', pass: 11, waitedMs: 121_000, sentence: 'Attested.' },
    ],
    RequestAttestation: [approved],
  });
  const fences = sentTo(calls, 'Fence').map((input) => input['approvalId']);
  expect(fences).toEqual([null, 'a'.repeat(32)]);
  expect(result.status).toBe('SUCCEEDED');
});

test.each<[string, Script]>([
  ['approval', { RequestApproval: [{ throws: 'Withdrawn' }] }],
  ['an attestation', { Fence: [attestable], RequestAttestation: [{ throws: 'Withdrawn' }] }],
])('a withdrawn request for %s ends without a page or an alarm', async (_, script) => {
  const { result, states, calls } = await execute(script);
  expect(result.status).toBe('SUCCEEDED');
  expect(states.slice(-4)).toEqual([...ending, 'Withdrawn']);
  expect(sentTo(calls, 'Conclude')[0]?.['what']).toMatchSnapshot();
});

test('a retry that ends like an earlier try pages nobody', async () => {
  const { result, states } = await execute({
    Assess: [refused('CandidateNotReady')],
    Conclude: [{ sentence: 'Again.', who: 'amber', next: 'baton status', repeated: true }],
  });
  expect(result).toMatchObject({ error: 'Refused' });
  expect(states).not.toContain('CallPerson');
});

describe('every failure has its own end, reports who may sign, and pages an operator if the term was taken', () => {
  test.each<[string, Script, boolean]>([
    ['Refused', { Assess: [refused('Recovered')] }, false],
    ['Refused', { Assess: [refused('CandidateNotReady')] }, true],
    ['AssessFailed', { Assess: [{ throws: 'InputInvalid' }] }, true],
    ['ApprovalFailed', { RequestApproval: [{ throws: 'ApproverNotAllowed' }] }, true],
    ['Joined', { RequestApproval: [{ throws: 'QuestionOpen' }] }, false],
    ['Replaced', { RequestApproval: [{ throws: 'Replaced' }] }, false],
    ['Denied', { RequestApproval: [denied] }, false],
    ['Expired', { RequestApproval: ['silence'] }, true],
    ['StaleTerm', { TakeTerm: [{ throws: 'StaleTerm' }] }, false],
    ['PlanChanged', { TakeTerm: [{ throws: 'PlanChanged' }] }, false],
    ['ApprovalInvalid', { TakeTerm: [{ throws: 'ApprovalInvalid' }] }, false],
    ['Refused', { TakeTerm: [{ throws: 'FleetFrozen' }] }, true],
    ['ApprovalInvalid', { TakeTerm: [{ throws: 'Paused' }] }, false],
    ['TakeTermFailed', { TakeTerm: [{ throws: 'LeaseUnreachable' }] }, true],
    ['StaleTerm', { Fence: [{ throws: 'StaleTerm' }] }, false],
    ['FenceFailed', { Fence: [{ throws: 'LeaseInvalid' }] }, true],
    ['FenceFailed', { Fence: ['silence'] }, true],
    ['Unfenceable', { Fence: [exhausted({})] }, true],
    ['AttestationExpired', { Fence: [attestable], RequestAttestation: ['silence'] }, true],
    ['AttestationDeclined', { Fence: [attestable], RequestAttestation: [denied] }, true],
    [
      'AttestationFailed',
      { Fence: [attestable], RequestAttestation: [{ throws: 'ApproverNotAllowed' }] },
      true,
    ],
    ['Unfenceable', { Fence: [attestable], RequestAttestation: [approved] }, true],
    ['ReleaseFailed', { ReleaseKey: [{ throws: 'FleetFrozen' }] }, true],
    ['VerifyFailed', { Verify: [{ throws: 'ValidatorUnknown' }] }, true],
    ['NotSigning', { Verify: [late] }, true],
    ['NotSigning', { Fence: [holderAlive], Reinstate: [reinstated], Verify: [late] }, true],
    ['SettleFailed', { Settle: [{ throws: 'LeaseUnreachable' }] }, true],
    ['RejoinFailed', { Rejoin: [{ throws: 'LeaseInvalid' }] }, true],
    ['Reinstated', { Fence: [holderAlive], Reinstate: [reinstated] }, true],
    [
      'Reinstated',
      {
        Fence: [exhausted({ attestable: true, holderAlive: true })],
        RequestAttestation: [denied],
        Reinstate: [reinstated],
      },
      true,
    ],
    ['ReinstateFailed', { Fence: [holderAlive], Reinstate: [{ throws: 'KeyMissing' }] }, true],
    ['Unfenceable', { Fence: [exhausted({})], CallPerson: [{ throws: 'x' }] }, true],
  ])('%s', async (end, script, calls) => {
    const ran = await execute(script);
    expect(ran.result).toMatchObject({ status: 'FAILED', error: end });
    const { who, next } = parseEnding(ran.result.status === 'FAILED' ? ran.result.cause : '');
    expect([who, next]).toEqual(['as read', expect.stringMatching(/\S/)]);
    expect(next).toMatchSnapshot();
    expect(ran.states.includes('CallPerson')).toBe(calls);
    const released = ran.states.includes('ReleaseKey');
    const fencedBefore = ran.states.indexOf('Fenced') >= 0;
    expect(!released || fencedBefore).toBe(true);
  });
});

describe('an end reports the real cause', () => {
  test.each<[Step, string]>([
    ['silence', 'Fence'],
    [{ throws: 'LeaseInvalid' }, 'LeaseInvalid: because.'],
    [
      { throws: 'Lambda.Unknown', cause: 'Returned payload: {"errorMessage":"x"}' },
      'Lambda.Unknown: Returned payload: {"errorMessage":"x"}.',
    ],
    [
      { throws: 'Lambda.Unknown', cause: '{"errorMessage":"cut of' },
      'Lambda.Unknown: {"errorMessage":"cut of.',
    ],
    [{ throws: 'Odd', cause: '' }, 'Odd: '],
  ])('%j', async (step, what) => {
    const { result } = await execute({ Fence: [step] });
    expect(result).toMatchObject({
      error: 'FenceFailed',
      cause: expect.stringContaining(what) as string,
    });
    expect(result.status === 'FAILED' && result.cause).toMatchSnapshot();
  });
  test('if Conclude fails, an operator is still paged and nothing is guessed', async () => {
    const { result, states, calls, ...ran } = await execute({
      Fence: ['silence'],
      Conclude: ['silence'],
    });
    const { attributes, ...concluded } = ran.concluded as { attributes: { page: string } };
    // Its key is that of all such pages in ten minutes.
    expect(attributes.page).toMatch(/^\d{32}$/);
    expect(calls.at(-1)?.args).toMatchObject({
      MessageAttributes: { page: { StringValue: attributes.page } },
    });
    expect(concluded).toMatchObject({
      what: expect.stringContaining('States.Timeout') as string,
      next: 'baton status hub-1',
    });
    expect(JSON.stringify(concluded)).not.toMatch(new RegExp(`${amber}|${birch}`));
    expect(result).toMatchObject({ error: 'FenceFailed' });
    expect(result.status === 'FAILED' && parseEnding(result.cause)).toEqual(concluded);
    // Side by side, because the workflow repeats the functions' text for an unknown signer.
    expect({ concluded, signerUnknown }).toMatchSnapshot();
    expect(states).toContain('CallPerson');
    expect((await execute({ Conclude: ['silence'] })).result.status).toBe('SUCCEEDED');
  });
});

describe('a candidate whose machine has become unavailable', () => {
  const displaced = { throws: 'MachineUnavailable' };

  test('is replaced in a new plan, which needs its own approval', async () => {
    const { result, states } = await execute({ TakeTerm: [displaced, ...happy['TakeTerm']!] });
    expect(result.status).toBe('SUCCEEDED');
    const steps = ['Assess', 'RequestApproval', 'TakeTerm'];
    expect(states.filter((state) => steps.includes(state))).toEqual([...steps, ...steps]);
  });
  test('is replaced in an onward move, without forgetting the nodes that were tried', async () => {
    const [taken] = happy['TakeTerm']!;
    const { calls } = await execute({
      Reassess: [proceed],
      TakeTerm: [taken!, displaced, taken!],
      Verify: [late, ...happy['Verify']!],
    });
    const onward = { first: amber, tried: [birch] };
    expect(sentTo(calls, 'Assess')).toHaveLength(1);
    expect(sentTo(calls, 'Reassess')).toMatchObject([{ onward }, { onward }]);
  });
  test('ends as a refusal if that keeps happening', async () => {
    const { result, calls } = await execute({ TakeTerm: [displaced] });
    expect(sentTo(calls, 'TakeTerm')).toHaveLength(20);
    expect(result).toMatchObject({
      error: 'Refused',
      cause: expect.stringContaining('MachineUnavailable') as string,
    });
  });
});

describe('a new holder that does not sign', () => {
  const onTo = (candidate: string): Script => ({
    Reassess: [proceed],
    TakeTerm: [
      ...happy['TakeTerm']!,
      { state: 'taken', ...driven, term: 3, holder: birch, candidate, sentence: 'Took.' },
    ],
    ReleaseKey: [birch, candidate].map((holder) => ({
      holder,
      watermark: null,
      sentence: 'Released.',
    })),
    Verify: [late, ...happy['Verify']!],
    RejoinFirst: happy['Rejoin']!,
  });

  test.each([
    [null, late],
    ['reported', { ...late, state: 'pending', failure: 'its client is down.' }],
    ['silent', { ...late, state: 'pending', failure: 'its guard is silent.' }],
  ])('is known to Assess with the failure %s', async (failure, verdict) => {
    const { calls } = await execute({ ...onTo(cedar), Verify: [verdict, ...happy['Verify']!] });
    const [{ cause }] = sentTo(calls, 'Reassess') as [{ cause: { reason: string } }];
    expect(parseNewHolderFailure(cause.reason)).toBe(failure);
  });

  test('is fenced with a fresh deadline after a new approval, and the next node signs', async () => {
    const { result, calls, states } = await execute(onTo(cedar));
    expect(result).toMatchObject({
      output: { holder: cedar, term: 3, sentence: expect.stringContaining(birch) as string },
    });
    expect(sentTo(calls, 'Reassess')).toMatchObject([
      { onward: { term: 2, first: amber, tried: [birch] } },
    ]);
    expect(sentTo(calls, 'RequestApproval')).toHaveLength(2);
    expect(sentTo(calls, 'Fence').at(-1)).toMatchObject({
      holder: birch,
      term: 3,
      pass: 1,
      waitedMs: 0,
      approvalId: null,
    });
    expect(sentTo(calls, 'Rejoin')).toMatchObject([{ node: amber }]);
    expect(states).toContain('CallPerson');
  });
  test('returns the key if no standby is ready', async () => {
    const { result } = await execute({
      ...onTo(amber),
      Reassess: [refused('CandidateNotReady'), proceed],
    });
    expect(result).toMatchObject({ error: 'WentBack' });
  });
  test.each([
    [60, 1],
    [121, 0],
  ])(
    'with a quarantine of %i s, tries the first holder %i times',
    async (quarantineSeconds, times) => {
      const { result, calls } = await execute({
        ...onTo(amber),
        Assess: [{ ...proceed, quarantineSeconds }],
        Reassess: [refused('CandidateNotReady')],
      });
      expect(result).toMatchObject({ error: 'NotSigning' });
      expect(sentTo(calls, 'RejoinFirst')).toHaveLength(times);
    },
  );
  test.each(['Recovered', 'Unobservable'])(
    'keeps the key when it is %s, and the wait is bounded',
    async (code) => {
      const script = { ...onTo(cedar), Reassess: [refused(code)] };
      expect((await execute(script)).result).toMatchObject({ output: { holder: birch, term: 2 } });
      expect((await execute({ ...script, Verify: [late] })).result).toMatchObject({
        error: 'NotSigning',
      });
    },
  );
});

test("the command in the message of an earlier release's Verify becomes the advice", async () => {
  const message = 'Two people can lower that starting watermark (baton lower-floor hub-1).';
  const { result } = await execute({
    Verify: [{ ...late, sentence: message }],
  });
  expect(result).toMatchObject({
    error: 'NotSigning',
    cause: expect.stringContaining('Next: baton lower-floor hub-1') as string,
  });
});

test('a holder whose starting watermark is a recorded vote ends with the advice to fail back', async () => {
  const message = 'The starting watermark stays. Fail back to amber.';
  const next = 'baton failover hub-1 --to amber';
  const { result, states } = await execute({
    Verify: [{ ...late, next, sentence: message }],
  });
  expect(states).not.toContain('Reassess');
  expect(result).toMatchObject({
    error: 'NotSigning',
    cause: expect.stringContaining('Next: baton failover hub-1 --to amber') as string,
  });
});

test('a watermark that operators lowered goes to the same holder, without a fence', async () => {
  const watermark = { kind: 'consensus', height: 101, round: 0, step: 1 };
  const plan = {
    ...proceed.plan,
    lower: { from: { ...watermark, height: 102 }, to: watermark, head: 100 },
  };
  const { result, states, calls } = await execute({
    Assess: [{ ...proceed, plan }],
    Reinstate: [reinstated],
  });
  expect(result).toMatchObject({ status: 'SUCCEEDED', output: { holder: amber, term: 3 } });
  expect(
    states.filter((state) => ['Fence', 'ReleaseKey', 'Rejoin', 'CallPerson'].includes(state)),
  ).toEqual([]);
  expect(states.at(-1)).toBe('Lowered');
  expect(calls.find(({ state }) => state === 'Reinstate')).toMatchObject({
    args: { Payload: { plan, approvalId: approved.approvalId } },
  });
});

test.each([
  ['Fence', { Fence: [{ throws: 'Lambda.Unknown' }, ...(happy['Fence'] ?? [])] }],
  ['TakeTerm', { TakeTerm: [{ throws: 'LeaseUnreachable' }, ...(happy['TakeTerm'] ?? [])] }],
  [
    'ReleaseKey',
    {
      ReleaseKey: [
        { throws: 'WatermarkUnknown' },
        { throws: 'KeyServiceFailed' },
        ...(happy['ReleaseKey'] ?? []),
      ],
    },
  ],
] as [string, Script][])('a transient error in %s is retried', async (_, script) => {
  expect((await execute(script)).result.status).toBe('SUCCEEDED');
});

describe('the definition', () => {
  const states = Object.entries(definition.States);
  test('passes asl-validator', () => {
    expect(aslValidator(JSON.parse(text) as Record<string, unknown>)).toMatchObject({
      isValid: true,
    });
  });
  test('no retry names States.ALL, and every retry is bounded', () => {
    const retries = states.flatMap(([, state]) =>
      state.Type === 'Task' ? (state.Retry ?? []) : [],
    );
    expect(
      retries.filter(
        ({ ErrorEquals }) =>
          ErrorEquals.includes('States.ALL') || ErrorEquals.includes('States.TaskFailed'),
      ),
    ).toEqual([]);
    expect(
      retries.filter(({ MaxAttempts }) => MaxAttempts === undefined || MaxAttempts > 101),
    ).toEqual([]);
  });
  test('every state has a comment', () => {
    expect(
      states
        .filter(([, { Comment }]) => Comment === undefined || Comment.length < 10)
        .map(([name]) => name),
    ).toEqual([]);
  });
  test('ReleaseKey is first reached only from the choice that saw a proof', () => {
    const to = states
      .filter(([, state]) => JSON.stringify(state).includes('"Next":"ReleaseKey"'))
      .map(([name]) => name);
    // The other two repeat a ReleaseKey that has failed.
    expect(to).toEqual(['Fenced', 'AwaitRelease', 'Overtaken']);
    const taken = definition.States['Taken'];
    expect(
      taken?.Type === 'Choice' && taken.Choices.map(({ Condition, Next }) => [Condition, Next]),
    ).toEqual([
      ["{% $states.input.state = 'taken' and $exists($plan.lower) %}", 'Reinstate'],
      [
        "{% $states.input.state = 'taken' and $states.input.candidate = $states.input.holder and $not($exists($plan.fencesHolder)) %}",
        'Reinstate',
      ],
      ["{% $states.input.state = 'taken' %}", 'Fence'],
      ["{% $states.input.state = 'woken' %}", 'CheckRelease'],
    ]);
    const fenced = definition.States['Fenced'];
    expect(
      fenced?.Type === 'Choice' &&
        fenced.Choices.find(({ Next }) => Next === 'ReleaseKey')?.Condition,
    ).toBe("{% $states.input.state = 'fenced' %}");
  });
});

afterAll(() => {
  expect(Object.keys(definition.States).filter((name) => !reached.has(name))).toEqual([]);
});

describe('the ending is data', () => {
  const refusal = {
    decision: 'refused',
    code: 'DryRun',
    sentence: 'Nothing was done.',
    next: 'Deploy.',
    gates: [],
  };

  test('Conclude receives the code of a refusal, and null otherwise', async () => {
    for (const [script, code] of [
      [{ Assess: [refusal] }, 'DryRun'],
      [{}, null],
    ] as const) {
      const { calls } = await execute(script);
      expect(calls.find(({ state }) => state === 'Conclude')?.args).toMatchObject({
        Payload: { refusal: code },
      });
    }
  });

  test('a command in the message of Verify is no advice when `next` is null', async () => {
    const message = 'A vantage said: (baton lower-floor hub-1)';
    const { states } = await execute({
      Verify: [{ ...late, next: null, sentence: message }],
    });
    expect(states).toContain('Reassess');
  });
});
