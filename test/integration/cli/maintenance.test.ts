import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { itemKeys, putItem } from '../../../adapters/aws/stores/items.ts';
import { removeFromConfig } from '../../../cli/commands/node/remove.ts';
import {
  chooseNodes,
  dropEntry,
  type NodeEntry,
  writeField,
} from '../../../cli/operations/nodes/entries.ts';
import { findHealthProblem } from '../../../cli/commands/upgrade/actions.ts';
import { createSilentOutput } from '../../../cli/operations/sandbox/enrol.ts';
import { chainSignedBy } from '../../support/cli/admission-harness.ts';
import {
  alive,
  baton,
  client,
  createTestContext,
  enrolled,
  executions,
  file,
  hub,
  records,
  text,
  printedJson,
  useCli,
  writeValidators,
  expectError,
} from '../../support/cli/cli-harness.ts';
import { amber, birch, fencing, yaml } from '../../support/core.ts';
import { expectFailure, linesWith } from '../../support/cli/messages.ts';

useCli({ inMemory: true });

const context = () => createTestContext(createSilentOutput(() => undefined));
const stored = async () => (await records().readConfig(hub))?.config;
const refusal = async (...args: string[]) => [
  await baton(...args),
  (printedJson['error'] as { code: string } | undefined)?.code,
];
const withGroup = (members: string[], approvers = ['group/on-call', 'user/kim']) =>
  file(
    'groups.yaml',
    stringify({
      ...(yaml({ policy: { approvers } }) as object),
      groups: { 'on-call': members },
    }),
  );
const moving = () => putItem({ client, table: 'baton' }, itemKeys.lease(hub), fencing(), null);
const findEntry = async (path: string, name: string) =>
  (await chooseNodes([name], { file: path, validator: 'hub-1' }))[0] as NodeEntry;

test('a group is changed in one place; undo reverts that, and a second undo restores it', async () => {
  await enrolled();
  expect(await refusal('undo', 'hub-1', '--yes')).toEqual([4, 'NothingToUndo']);
  await baton('apply', withGroup(['user/alex', 'user/kim']), '--yes');
  await baton('apply', withGroup(['permission-set/ops']), '--yes');
  expect(await refusal('undo', 'hub-1')).toEqual([4, 'ApprovalInvalid']);
  expect(linesWith(text, 'user/alex')).toMatchSnapshot();
  await baton('undo', 'hub-1', '--yes');
  expect((await stored())?.policy.approvers).toEqual(['user/alex', 'user/kim']);
  await baton('undo', 'hub-1', '--yes');
  expect((await stored())?.policy.approvers).toEqual(['permission-set/ops', 'user/kim']);
});

test.each([
  [['user/a'], ['group/constructor']],
  [['group/on-call'], undefined],
  [['user/a\u200B'], undefined],
  [[], undefined],
  [Array.from({ length: 50 }, (_, index) => `user/u${index}`), undefined],
])('wrong group %# is refused', async (members, approvers) => {
  expect(await refusal('plan', withGroup(members, approvers))).toEqual([2, 'ConfigInvalid']);
});

test('undo never drops the holder', async () => {
  await enrolled((item) => (item['nodes'] as unknown[]).pop());
  await baton('apply', writeValidators({}, 'two.yaml'), '--yes');
  await putItem(
    { client, table: 'baton' },
    itemKeys.lease(hub),
    fencing({ holder: birch, candidate: amber }),
    null,
  );
  expect(await refusal('undo', 'hub-1', '--yes')).toEqual([2, 'HolderUnknown']);
});

test('a retired validator keeps its lease and key, cannot move, and returns only through undo', async () => {
  const path = await enrolled();
  const kept = () => Promise.all([context().lease.read(hub), records().readVault(hub)]);
  const before = await kept();
  expect(await refusal('retire', 'hub-1')).toEqual([4, 'ApprovalInvalid']);
  expectError({ reason: 'NotConfirmed' });
  expect([
    await baton('retire', 'hub-1', '--yes'),
    await baton('retire', 'hub-1', '--yes'),
    await records().readFleet(),
  ]).toEqual([0, 0, []]);
  expect(await refusal('failover', 'hub-1')).toEqual([2, 'ValidatorUnknown']);
  expect(await refusal('apply', path, '--yes')).toEqual([4, 'ValidatorRetired']);
  chainSignedBy();
  expect(await refusal('export-state', 'hub-1', '--format', 'tmkms')).toEqual([4, 'HolderSigns']);
  expect(await baton('undo', 'hub-1', '--yes')).toBe(0);
  expect([
    await records().readFleet(),
    await kept(),
    await baton('plan', path, '--detailed-exitcode'),
  ]).toEqual([[hub], before, 0]);
});

test('nothing is removed during a failover, even one that begins in the meantime', async () => {
  const path = await enrolled();
  await moving();
  executions.set(fencing().claim, { found: { status: 'RUNNING' }, events: [] });
  expect(await refusal('retire', 'hub-1', '--yes')).toEqual([4, 'StillInUse']);
  expect(await refusal('node', 'remove', 'birch', '--file', path, '--yes')).toEqual([
    4,
    'StillInUse',
  ]);
  await expectFailure(
    async () => removeFromConfig(context(), await findEntry(path, 'birch')),
    'StillInUse',
  );
  expect((await stored())?.nodes).toHaveLength(2);
});

test('an active-active member cannot be removed, and the arbiter must be closed first', async () => {
  const path = await enrolled({ custody: 'gate' });
  await baton('gate', 'add', 'hub-1', 'amber');
  alive([amber, birch]);
  const problem = await findHealthProblem(context(), hub);
  expect(problem).toBeTypeOf('string');
  expect(problem).toMatchSnapshot();
  expect(await refusal('node', 'remove', 'amber', '--file', path, '--yes')).toEqual([
    4,
    'StillInUse',
  ]);
  expect(await refusal('retire', 'hub-1', '--yes')).toEqual([4, 'StillInUse']);
  await baton('gate', 'close', 'hub-1', '--yes');
  expect(await baton('retire', 'hub-1', '--yes')).toBe(0);
});

test('an upgrade waits for an unhealthy validator', async () => {
  await enrolled();
  const findProblem = () => findHealthProblem(context(), hub);
  alive([amber, birch]);
  expect(await findProblem()).toBeNull();
  await records().writeWatch(hub, 'home', {
    samples: [],
    state: 'failing',
    episode: 'e',
    paged: false,
  });
  expect(await findProblem()).toContain('failing');
  alive([amber]);
  expect(await findProblem()).toContain('birch');
  expect(await findProblem()).toMatchSnapshot();
  await moving();
  expect(await findProblem()).toContain('FENCING');
  await baton('pause', 'hub-1', '--reason', 'Work.');
  const problem = await findProblem();
  expect(problem).toBeTypeOf('string');
  expect(problem).toMatchSnapshot();
});

test.each([
  'upgrade --client-path /bin/gaiad',
  'upgrade hub-1 --client-package gaiad=1',
  'upgrade hub-1 --client-path /bin/gaiad --client-package gaiad',
  'upgrade hub-1 --client-path /bin/x\nstop=yes',
  'upgrade hub-1 --client-path /bin/gaiad --client-binary nowhere',
  'upgrade --wait ever',
  'upgrade --from nowhere',
  'node add',
  'node add amber --all',
])('baton %j is bad input', async (line) => {
  await enrolled();
  expect(await refusal(...line.split(' '))).toEqual([2, 'InputInvalid']);
});

test('nodes that two validators share through an anchor are written once, and never dropped for both', async () => {
  const [item] = (yaml() as { validators: [{ chain: object }] }).validators;
  const nodes = [{ name: 'amber', account: 'ACCOUNT' }, { name: 'birch' }];
  const validators = [
    { ...item, nodes, id: 'hub-0', chain: { ...item.chain, chainId: 'other' } },
    { ...item, nodes },
  ];
  const path = file(
    'shared.yaml',
    stringify({ version: 1, validators }).replace('ACCOUNT', '012345678901 # ours'),
  );
  expect(await chooseNodes(['birch'], { file: path })).toHaveLength(2);
  const moved = nodes.map((node) => ({
    name: node.name,
    id: node.name === 'birch' ? amber : birch,
  }));
  const mixed = stringify({ version: 1, validators: [{ ...validators[0], nodes: moved }, item] });
  const options = { file: file('mixed.yaml', mixed) };
  await expectFailure(() => chooseNodes(['birch'], options), 'InputInvalid');
  await writeField(path, await findEntry(path, 'birch'), 'id', birch);
  expect(await dropEntry(path, await findEntry(path, 'birch'), 'amber')).toBe(false);
  const [first, second] = [{ node: { account: '012345678901' } }, { node: { id: birch } }];
  expect(await chooseNodes([], { file: path, all: true })).toMatchObject([
    first,
    second,
    first,
    second,
  ]);
  expect(readFileSync(path, 'utf8')).toContain('# ours');
});
