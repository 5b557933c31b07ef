import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { plan } from '../../../cli/commands/plan/plan.ts';
import { keysIn, type Call } from '../../safety/sim/cloud/clients.ts';
import { namedError } from '../../safety/sim/cloud/network.ts';
import { tableName } from '../../safety/sim/node/guard-run.ts';
import { getScenario } from '../../safety/sim/scenarios.ts';
import { World } from '../../safety/sim/world.ts';
import { makeKeyFromSeed, yaml } from '../../support/core.ts';
import { Guide } from '../../support/guide.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';
import { evaluateAccess } from '../../infra/iam/ask.ts';
import { buildContext } from '../../infra/iam/operators.ts';
import { toAccessRequests } from '../../infra/iam/requests.ts';
import { account, file, resolveStack, type Policy } from '../../infra/iam/stack.ts';

/** The manual's policy for a pipeline, against the calls of `baton plan`. */

const stack = resolveStack({});
const guide = new Guide(readFileSync(join(dirname(file), 'docs/guides/people.md'), 'utf8'));
const text = guide
  .block('A pipeline', 'json')
  .replaceAll('LEASE_TABLE_ARN', stack.resolved.attribute('LeaseTable', 'Arn'))
  .replace('eu-central-1', stack.resolved.region);
const { Statement: statements } = JSON.parse(text) as { Statement: Policy['statements'] };
const arn = `arn:aws:iam::${account}:role/pipeline`;
const pipeline = { arn, session: 'job', policies: [{ holder: 'own', statements }], context: {} };

const listDenied = async (calls: readonly Call[]): Promise<string[]> => {
  const requests = calls.flatMap((call) => toAccessRequests(stack, pipeline, call));
  const denied = new Set<string>();
  for (const request of requests) {
    const { allowed } = await evaluateAccess(stack, request);
    if (!allowed) denied.add(`${request.action} ${JSON.stringify(request.context)}`);
  }
  return [...denied];
};

const otherKey = makeKeyFromSeed(Buffer.alloc(32, 9)).publicKey;

test.each<[string, (chain: object) => Record<string, unknown>, object?]>([
  ['a new policy', (chain) => ({ chain, policy: { mode: 'watch' } })],
  ['a new chain id', (chain) => ({ chain: { ...chain, chainId: 'next' } })],
  ['a new validator', (chain) => ({ id: 'hub-2', chain: { ...chain, publicKey: otherKey } })],
  [
    'a validator to prepare',
    (chain) => ({ id: 'hub-2', chain: { ...chain, publicKey: otherKey } }),
    { prepare: true },
  ],
])('it can plan %s', async (_, change, options = {}) => {
  const world = new World({ seed: 1, scenario: getScenario('switchover') });
  const path = join(tempDirForTest('pipeline-'), 'validators.yaml');
  writeFileSync(path, stringify(yaml(change(world.config.chain))));
  const calls: Call[] = [];
  const onCall = (call: Call): void => {
    const isVault = keysIn(call.input).some((key) => key.startsWith('vault#'));
    if (isVault) throw namedError('AccessDeniedException', 'not authorized');
    calls.push(call);
  };
  const context = buildContext(world, onCall, arn);
  const { exitCode } = await plan(context, path, { ...options, detailedExitcode: true });
  expect(exitCode).toBe(9);
  expect(await listDenied(calls)).toEqual([]);
});

test.each([
  ['GetItem', { Key: { pk: { S: 'vault#hub-1' } } }],
  ['GetItem', { Key: { pk: { S: 'approval#1' } } }],
  ['PutItem', { Item: { pk: { S: 'config#hub-1' } } }],
])('it may not %s %j', async (action, item) => {
  const input = { TableName: tableName, ...item };
  const call = { service: 'dynamo', action, input, actor: 'cli', arn } as const;
  expect(await listDenied([call])).not.toEqual([]);
});
