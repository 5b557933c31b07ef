import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { systemClock } from '../../adapters/os/clock.ts';
import { bundle } from '../../cli/commands/bundle/bundle.ts';
import { findPreconditions } from '../../cli/commands/explain/preconditions.ts';
import { verifyBundle } from '../../cli/commands/verify-bundle/verify-bundle.ts';
import { submitDecision } from '../../cli/operations/move/decision.ts';
import { failover } from '../../cli/operations/move/failover.ts';
import { scenarios } from '../../cli/operations/sandbox/scenarios.ts';
import { startWorld, type World } from '../../cli/operations/sandbox/world.ts';
import { executionName, validatorId, type ExecutionName } from '../../core/safety/ids.ts';
import { operatorArns } from '../../local/cloud.ts';
import { releasedTree, releases, type Release } from './tree.ts';
import { waitUntil } from '../support/wait.ts';
import { builtGuard, builtStack, patientTimers } from '../support/built-stack.ts';

/** Each release's command line, from the git history, reads an approved move of the current stack. */

const id = validatorId.parse('drill');

let world: World;
let close: (() => Promise<void>) | undefined;
let execution: ExecutionName;

beforeAll(async () => {
  world = await startWorld({
    clock: systemClock,
    chain: 'ticker',
    scenario: scenarios.switchover,
    guarded: true,
    keep: false,
    built: join(builtStack, 'template.yaml'),
    guardMain: builtGuard,
    withSlack: false,
    progress: () => undefined,
    onClose: (cleanUp) => {
      close = cleanUp;
    },
  });
  const requester = world.getContext('requester');
  const approver = world.getContext('approver');
  await waitUntil(() => world.chain.firstSignedAbove(0));
  await waitUntil(async () => (await requester.records.readReport(id, world.birch.id))?.synced);
  const moving = failover(requester, id, { kind: 'switchover', reason: 'Upgrade.', wait: true });
  await waitUntil(() => approver.approvals.waiting(id));
  await submitDecision(approver, id, { answer: 'approve', purpose: 'approval' });
  execution = executionName.parse((await moving).json['execution']);
});

afterAll(() => close?.());

/** @returns its JSON output. @throws unless it exits with 0. */
const runReleased = async (release: Release, ...args: string[]): Promise<unknown> => {
  const { cloud, dir } = world;
  const { accessKeyId, secretAccessKey } = cloud.credentials(operatorArns.requester);
  const env = {
    ...cloud.endpoints,
    HOME: dir,
    NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'],
    AWS_ENDPOINT_URL: cloud.endpoints['AWS_ENDPOINT_URL_STS'],
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_REGION: 'us-east-1',
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    BATON_TABLE: cloud.deployment.table,
    BATON_KMS_KEY: cloud.deployment.custodyKey,
    BATON_STATE_MACHINE: cloud.deployment.stateMachineArn,
  };
  const main = join(releasedTree(release), 'cli', 'baton.ts');
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ['--import', patientTimers, main, ...args, '--json'],
    {
      env,
    },
  );
  return JSON.parse(stdout);
};

const sound = { ok: true, claims: Array(7).fill({ state: 'holds' }) };

test('the approval covers the way back', async () => {
  expect(await world.getContext('custodian').records.readApprovedTerm(id)).toMatchObject({
    claim: execution,
    wayBack: true,
  });
});

describe.each(releases)('the command line of %s', (release) => {
  test('writes a bundle that it and the current one verify', async () => {
    const file = join(world.dir, `by-${release}.jsonl`);
    await runReleased(release, 'bundle', execution, '--out', file);
    expect(verifyBundle(file, {}).json).toMatchObject(sound);
    expect(await runReleased(release, 'verify-bundle', file)).toMatchObject(sound);
  });

  test('verifies a current bundle', async () => {
    const out = join(world.dir, `for-${release}.jsonl`);
    await bundle(world.getContext('requester'), execution, { out });
    expect(await runReleased(release, 'verify-bundle', out)).toMatchObject(sound);
  });

  test('explains every precondition', async () => {
    const gates = findPreconditions(
      await world.getContext('requester').workflow.history(execution),
    );
    expect(gates?.length).toBeGreaterThan(0);
    expect(await runReleased(release, 'explain', execution)).toMatchObject({ gates });
  });
});
