import { readFileSync } from 'node:fs';
import { beforeEach, describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import {
  baton,
  client,
  executions,
  file,
  hub,
  batonText,
  inputs,
  records,
  set,
  started,
  text,
  printedJson,
  useCli,
  expectError,
} from '../../support/cli/cli-harness.ts';
import { amber, birch, cedar, robin, yaml } from '../../support/core.ts';
import {
  withOnlyAmber,
  evidence,
  newNodeArgs,
  loseAmber,
  expectNothingStarted,
  path,
  roleSession,
  principal,
  recover,
} from '../../support/cli/recover-harness.ts';
import { toStableText } from '../../support/wording.ts';

/** `baton recover` with one operator, with separate roles, and with nodes that it must not add. */

useCli({ inMemory: true });

/** Adds a comment to the file, which an edit must keep. */
const addCommentToFile = (): void => {
  file('validators.yaml', `# ours\n${readFileSync(path(), 'utf8')}`);
};

describe('one operator with every permission', () => {
  beforeEach(() => loseAmber());
  test('adds the machine, applies it, and starts an ordinary failover', async () => {
    addCommentToFile();
    expect(await recover(...newNodeArgs, '--yes', '--reason', 'amber burnt')).toBe(0);
    expect(readFileSync(path(), 'utf8')).toMatch(/^# ours\n/);
    expect(
      (await records().readConfig(hub))?.config.nodes.map(({ name, power }) => [name, power]),
    ).toEqual([
      ['amber', true],
      ['birch', true],
    ]);
    expect(started).toHaveLength(1);
    expect(started[0]).toMatch(/^hub-1\.t1\.by-hand-[0-9a-f]{8}$/);
    expect(inputs[0]).toEqual({
      validator: 'hub-1',
      kind: 'failover',
      to: birch,
      cause: { kind: 'operator', by: robin, reason: 'amber burnt' },
    });
    expect(printedJson).toMatchObject({
      at: 'running',
      wrote: true,
      applied: true,
      status: 'RUNNING',
      floor: { height: 102 },
    });
    expect(evidence().map(({ kind, outlook }) => [kind, outlook])).toEqual([
      ['relinquished', 'never'],
      ['stopped', 'never'],
      ['powered-off', 'expected'],
    ]);
  });
  test('follows the failover with --wait, however it ends', async () => {
    expect(await recover(...newNodeArgs, '--yes', '--wait')).toBe(6);
    expect(printedJson).toMatchObject({
      at: 'ended',
      status: 'FAILED',
      error: 'Unfenceable',
      execution: started[0],
    });
    set({
      onStart: async (name) => {
        executions.set(name, {
          found: { status: 'SUCCEEDED', sentence: 'birch signs.' },
          events: [],
        });
      },
    });
    expect(await recover('--wait')).toBe(0);
    expect(printedJson).toMatchObject({
      at: 'ended',
      status: 'SUCCEEDED',
      wrote: false,
      applied: false,
    });
  });
  test('prints what is known', async () => {
    await batonText('recover', 'hub-1', '--to', 'birch', '--file', path(), ...newNodeArgs, '--yes');
    expect(text).toContain('baton approve hub-1');
    expect(toStableText(text).replaceAll(String(started[0]), '<execution>')).toMatchSnapshot();
  });
  test('without confirmation nothing is written, and nothing starts', async () => {
    const before = readFileSync(path(), 'utf8');
    expect(await recover(...newNodeArgs)).toBe(4);
    expect(printedJson).toMatchObject({ at: 'add', wrote: false, applied: false });
    expect(text).toContain('+ nodes.birch.id');
    expect(readFileSync(path(), 'utf8')).toBe(before);
    expect((await records().readConfig(hub))?.config.nodes).toHaveLength(1);
    await expectNothingStarted();
  });
});

describe('separate roles', () => {
  beforeEach(() => loseAmber());
  test('a requester adds the node to the file, a custodian applies exactly that, and only then the failover starts', async () => {
    set({ caller: roleSession('requester', 'robin') });
    expect(await recover(...newNodeArgs, '--yes')).toBe(10);
    expect(printedJson).toMatchObject({ at: 'apply', wrote: true, applied: false });
    expect((await records().readConfig(hub))?.config.nodes).toHaveLength(1);
    const next = printedJson['next'] as string;
    const [, plan = ''] = /--plan ([0-9a-f]{12}) .*custodian/.exec(next) ?? [];
    expect(await recover()).toBe(10);
    expect(printedJson).toMatchObject({ at: 'apply', wrote: false, next });
    set({ caller: roleSession('custodian', 'kim') });
    expect(await baton('apply', path(), '--plan', plan, '--yes')).toBe(0);
    expect(await recover()).toBe(10);
    expect(printedJson).toMatchObject({
      at: 'start',
      next: expect.stringContaining('requester') as string,
    });
    await expectNothingStarted();
    set({ caller: roleSession('requester', 'robin') });
    expect(await recover()).toBe(0);
    expect(started).toHaveLength(1);
  });
  test.each(['approver', 'deployer'])('the role %s neither applies nor starts', async (role) => {
    set({ caller: roleSession(role, 'alex') });
    expect(await recover(...newNodeArgs, '--yes')).toBe(10);
    expect(printedJson).toMatchObject({ at: 'apply' });
    set({ caller: roleSession('custodian', 'kim') });
    expect(await recover('--yes')).toBe(10);
    expect(printedJson).toMatchObject({ at: 'start', wrote: false, applied: true });
    set({ caller: roleSession(role, 'alex') });
    expect(await recover()).toBe(10);
    expect(printedJson).toMatchObject({ at: 'start', applied: false });
    await expectNothingStarted();
  });
  test('a caller that the table denies is told to hand over to a custodian', async () => {
    client.middlewareStack.add(
      (next, { commandName }) =>
        (args) => {
          if (commandName === 'PutItemCommand') {
            throw Object.assign(new Error('no'), { name: 'AccessDeniedException' });
          }
          return next(args);
        },
      { step: 'initialize' },
    );
    expect(await recover(...newNodeArgs, '--yes')).toBe(10);
    expect(printedJson).toMatchObject({
      at: 'apply',
      wrote: true,
      next: expect.stringContaining('custodian') as string,
    });
    await expectNothingStarted();
  });
});

describe('no node is added for', () => {
  beforeEach(() => loseAmber());
  test.each<[string, string[], string]>([
    ['nothing but a name', [], '--id'],
    ['no principal', ['--id', birch], '--principal'],
    ['an id that is none', ['--id', 'birch', '--principal', principal], 'id'],
  ])('%s', async (_, args, field) => {
    expect(await recover(...args, '--yes')).toBe(2);
    expectError({ code: 'InputInvalid', field });
    await expectNothingStarted();
  });
  test('an id instead of a name', async () => {
    expect(
      await baton('recover', 'hub-1', '--to', birch, '--file', path(), ...newNodeArgs, '--yes'),
    ).toBe(2);
    expectError({ code: 'InputInvalid', field: '--to' });
  });
  test.each<[string, string[], string]>([
    ['another id', ['--id', cedar], '--id'],
    ['another principal', ['--principal', `${principal}0`], '--principal'],
    ['other power', ['--power'], '--power'],
  ])('a name that already exists, with %s', async (_, args, field) => {
    expect(await recover('--id', birch, '--principal', principal, '--yes')).toBe(0);
    expect(await recover(...args)).toBe(2);
    expectError({ code: 'InputInvalid', field });
    expect(started).toHaveLength(1);
  });
  test('the machine of another node, which file validation refuses', async () => {
    expect(await recover('--id', amber, '--principal', principal, '--yes')).toBe(2);
    expectError({ code: 'ConfigInvalid' });
    await expectNothingStarted();
  });
  test('a file with other changes, which must be applied separately', async () => {
    const before = stringify(
      yaml(
        withOnlyAmber((item) => {
          item['policy'] = { approvers: ['role/approver', 'user/mallory'] };
        }),
      ),
    );
    file('validators.yaml', before);
    expect(await recover(...newNodeArgs, '--yes')).toBe(4);
    expectError({
      code: 'PlanChanged',
      field: '--file',
      fix: expect.stringContaining(`baton plan ${path()}`) as string,
    });
    expect(readFileSync(path(), 'utf8')).toBe(before);
    await expectNothingStarted();
  });
  test('a validator that is not enrolled', async () => {
    expect(
      await baton('recover', 'hub-2', '--to', 'birch', '--file', path(), ...newNodeArgs, '--yes'),
    ).toBe(4);
    expectError({ code: 'LeaseMissing' });
  });
});
