import { beforeEach, describe, expect, test } from 'vitest';
import { Approvals } from '../../../adapters/aws/stores/approvals.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import { recordProof, release, settle, takeTerm } from '../../../core/safety/lease.ts';
import { putPendingApproval } from '../../support/approvals.ts';
import {
  baton,
  client,
  enrolled,
  executions,
  hub,
  inputs,
  interruptNow,
  batonText,
  listed,
  records,
  set,
  started,
  text,
  printedJson,
  typed,
  useCli,
  leases,
  expectError,
  errorText,
} from '../../support/cli/cli-harness.ts';
import {
  amber,
  attempt,
  birch,
  proof,
  makeApproval,
  makeReport,
  robin,
  run,
} from '../../support/core.ts';

/**
 * `baton drill --real` from the command line: what it refuses, what it starts, and what it prints
 * if a leg fails.
 */

useCli({ inMemory: true });

let sequence = 1;
const writeReports = async (nodes: readonly NodeId[] = [amber, birch]): Promise<void> => {
  sequence += 1;
  const holder = (await leases().read(hub))?.holder;
  const term = (await leases().read(hub))?.releasedTerm;
  for (const node of nodes) {
    await records().writeReport(
      makeReport({
        validator: hub,
        node,
        sequence,
        signing: node === holder,
        armed: node === holder,
        ...(term === undefined ? {} : { armedTerm: term }),
      }),
    );
  }
};

const at = (state: string, atMs: number, output: unknown) => ({
  id: atMs,
  type: 'TaskStateExited',
  state,
  atMs,
  output: JSON.stringify(output),
});
const successfulHistory = [
  { id: 1, type: 'ExecutionStarted', atMs: 1_000 },
  at('Fence', 3_000, { state: 'fenced', kind: 'relinquished' }),
  at('ReleaseKey', 3_500, { holder: birch }),
  at('Verify', 4_000, { state: 'signing' }),
];

/**
 * Fakes a successful execution: the right to sign moves to the requested node, or else to the other
 * one.
 */
const executeMove = async (name: string, input: Record<string, unknown>): Promise<void> => {
  const current = await leases().read(hub);
  if (!current) throw new Error('not enrolled');
  const candidate =
    (input['to'] as NodeId | undefined) ?? (current.holder === amber ? birch : amber);
  const claim = run(name);
  const { term } = await leases().mustWrite(
    takeTerm(current, { claim, candidate, attempt: attempt(`${name}/1`) }),
  );
  const driven = { validator: hub, term, claim };
  await leases().mustWrite(
    recordProof(driven, {
      evidence: proof({ node: current.holder, term }),
      attempt: attempt(`${name}/2`),
    }),
  );
  await leases().mustWrite(release(driven, { candidate, attempt: attempt(`${name}/3`) }));
  await leases().mustWrite(settle(driven, { attempt: attempt(`${name}/4`) }));
  executions.set(name, {
    found: { status: 'SUCCEEDED', sentence: 'It signs.' },
    events: successfulHistory,
  });
};
const failWith = (error: string) => async (name: string) => {
  executions.set(name, { found: { status: 'FAILED', error, cause: 'As it says.' }, events: [] });
};

const drill = (...more: string[]): Promise<number> =>
  baton('drill', '--real', '--validator', 'hub-1', ...more);

beforeEach(async () => {
  await enrolled();
  await writeReports();
  set({ onSleep: () => writeReports(), onStart: executeMove });
});

describe('the two legs', () => {
  test('are ordinary switchovers, and both are timed', async () => {
    expect(await drill('--yes')).toBe(0);
    expect(started.length).toBe(2);
    expect(started[0]).toMatch(/^hub-1\.t1\.drill-real-[0-9a-f]{8}$/);
    expect(started[1]).toMatch(/^hub-1\.t2\.drill-real-[0-9a-f]{8}$/);
    const cause = { kind: 'operator', by: robin, reason: 'drill' };
    expect(inputs).toEqual([
      { validator: 'hub-1', kind: 'switchover', cause },
      { validator: 'hub-1', kind: 'switchover', to: amber, cause },
    ]);
    expect(printedJson).toMatchObject({
      ok: true,
      holder: amber,
      open: null,
      why: null,
      legs: [
        {
          way: 'there',
          status: 'SUCCEEDED',
          fencedMs: 2_000,
          releasedMs: 2_500,
          signedMs: 3_000,
          askedMs: 0,
        },
        { way: 'back', status: 'SUCCEEDED' },
      ],
    });
  });
  test('are announced first, with a prompt for the validator’s id', async () => {
    typed.word = 'hub-1';
    expect(await batonText('drill', '--real', '--validator', 'hub-1', '--to', 'birch')).toBe(0);
    expect(
      started.reduce((rest, name) => rest.replaceAll(name, '<execution>'), text),
    ).toMatchSnapshot();
    expect(inputs[0]).toMatchObject({ to: birch });
  });
  test('start only if the id was typed', async () => {
    for (const input of ['', 'y', 'hub-2']) {
      typed.word = input;
      expect(await drill()).toBe(4);
      expectError({ code: 'DrillRefused' });
      expect(errorText()).toMatchSnapshot();
    }
    expect(started).toEqual([]);
  });
});

describe('nothing is started', () => {
  const cases: [string, () => unknown, string[], number][] = [
    ['while paused', () => baton('pause', 'hub-1', '--reason', 'Upgrade.'), [], 4],
    [
      'while anything runs',
      () => listed.push({ name: 'hub-9.t1.a', status: 'RUNNING', startedMs: 1 }),
      [],
      4,
    ],
    [
      'while a person is waited for',
      () =>
        putPendingApproval(
          new Approvals({ client, table: 'baton' }),
          makeApproval({ validator: hub, expiresAtMs: 9e14 }),
        ),
      [],
      4,
    ],
    [
      'of a term that is moving',
      async () =>
        leases().mustWrite(
          takeTerm((await leases().read(hub))!, {
            claim: run('one'),
            candidate: birch,
            attempt: attempt('x'),
          }),
        ),
      [],
      4,
    ],
    ['with a silent guard', () => set({ onSleep: () => writeReports([amber]) }), [], 4],
    ['towards the active', () => undefined, ['--to', 'amber'], 4],
    ['towards a stranger', () => undefined, ['--to', 'zebra'], 2],
    ['outside the window', () => undefined, ['--window', '03:00-03:00'], 4],
    ['in a window that is none', () => undefined, ['--window', '3-5'], 2],
    ['in two windows', () => undefined, ['--window', '03:00-05:00-07:00'], 2],
  ];
  test.each(cases)('%s', async (_, before, options, code) => {
    await before();
    expect(await drill('--yes', ...options)).toBe(code);
    expect(errorText()).toMatchSnapshot();
    expect(started).toEqual([]);
  });
  test('without a validator, or if its options are used without --real', async () => {
    expect(await baton('drill', '--real')).toBe(2);
    expectError({ code: 'InputInvalid', field: '--validator' });
    for (const [option, ...value] of [
      ['--yes'],
      ['--validator', 'hub-1'],
      ['--to', 'birch'],
      ['--window', '03:00-05:00'],
    ]) {
      expect(await baton('drill', String(option), ...value)).toBe(2);
      expectError({
        code: 'InputInvalid',
        message: expect.stringMatching(`${option} .*--real`) as string,
      });
    }
  });
});

describe('it stops and reports the current state', () => {
  test('when the first leg is refused', async () => {
    set({ onStart: failWith('Denied') });
    expect(await drill('--yes')).toBe(6);
    expect(printedJson).toMatchObject({
      ok: false,
      holder: amber,
      next: `baton explain ${started[0]}`,
    });
    expect(printedJson['why']).toMatchSnapshot();
    expect(started.length).toBe(1);
  });
  test('when the validator moved but the execution failed', async () => {
    set({
      onStart: async (name, input) => {
        await executeMove(name, input);
        await failWith('RejoinFailed')(name);
      },
    });
    expect(await drill('--yes')).toBe(6);
    expect(printedJson).toMatchObject({ holder: birch });
    expect(printedJson['why']).toMatchSnapshot();
    expect(started.length).toBe(1);
  });
  test('when the old node does not become a standby again', async () => {
    set({
      onStart: async (name, input) => {
        await executeMove(name, input);
        set({ onSleep: () => writeReports([birch]) });
      },
    });
    expect(await batonText('drill', '--real', '--validator', 'hub-1', '--yes')).toBe(6);
    expect(text.split('\n').slice(-4).join('\n')).toMatchSnapshot();
    expect(text).toContain('baton switchover hub-1 --to amber --reason drill');
  });
  test('when the validator is paused between the legs', async () => {
    set({
      onStart: async (name, input) => {
        await executeMove(name, input);
        await records().pause(hub, { by: 'kim', reason: 'Enough.', atMs: 1 });
      },
    });
    expect(await drill('--yes')).toBe(6);
    expect(printedJson).toMatchObject({
      holder: birch,
      next: expect.stringMatching(
        /^baton resume hub-1 .*baton switchover hub-1 --to amber --reason drill/,
      ) as string,
    });
    expect(printedJson['why']).toMatchSnapshot();
  });
  test('when the second leg is refused', async () => {
    set({
      onStart: (name, input) =>
        started.length === 1 ? executeMove(name, input) : failWith('Expired')(name),
    });
    expect(await drill('--yes')).toBe(6);
    expect(printedJson).toMatchObject({
      holder: birch,
      legs: [{ status: 'SUCCEEDED' }, { status: 'FAILED', error: 'Expired' }],
    });
    expect(printedJson['why']).toMatchSnapshot();
  });
  test('when it is interrupted: the execution continues, and nothing more is started', async () => {
    set({
      onStart: async (name) => {
        executions.set(name, { found: { status: 'RUNNING' }, events: [] });
        interruptNow();
      },
      // The check of the guards before the first leg sleeps too.
      onSleep: async () =>
        started.length === 0 ? writeReports() : Promise.reject(new Error('aborted')),
    });
    expect(await drill('--yes')).toBe(6);
    expect(printedJson).toMatchObject({ ok: false, open: started[0], holder: amber });
    expect(printedJson['why']).toMatchSnapshot();
    expect(printedJson['next']).toMatch(
      new RegExp(
        `^baton explain ${started[0]} .*baton switchover hub-1 --to ${amber} --reason drill`,
      ),
    );
    expect(started.length).toBe(1);
  });
});
