import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { cloudContext } from '../../../cli/operations/sandbox/context.ts';
import { Approvals } from '../../../adapters/aws/stores/approvals.ts';
import { itemKeys, readItem } from '../../../adapters/aws/stores/items.ts';
import { findApprovalIds } from '../../../cli/commands/bundle/records.ts';
import { submitDecision } from '../../../cli/operations/move/decision.ts';
import { bundle } from '../../../cli/commands/bundle/bundle.ts';
import { drillReal } from '../../../cli/commands/drill/real.ts';
import { report } from '../../../cli/commands/report/report.ts';
import { verifyBundle } from '../../../cli/commands/verify-bundle/verify-bundle.ts';
import type { Context } from '../../../cli/operations/context.ts';
import type { Output } from '../../../cli/io/output.ts';
import { validatorId } from '../../../core/safety/ids.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { operatorArns } from '../../../local/cloud.ts';
import { validator } from '../../../cli/operations/sandbox/enrol.ts';
import { scenarios } from '../../../cli/operations/sandbox/scenarios.ts';
import { until } from '../../../local/until.ts';
import { startWorld, type World } from '../../../cli/operations/sandbox/world.ts';
import { localCredentials } from '../../../local/dynamo.ts';
import { systemClock } from '../../../adapters/os/clock.ts';

/**
 * Moves a validator of the local cloud to a standby and back with the real command, and checks the
 * records of both moves.
 */

const id = validatorId.parse(validator);
/** Long timeouts, so that a slow machine is stopped gracefully rather than powered off. */
const slowTiming = { softFenceMs: 20_000, powerOffAfterMs: 40_000, fenceDeadlineMs: 60_000 };
let world: World;
let dir = '';
let close: () => Promise<void> = async () => undefined;
const progressLines: string[] = [];
const output: Output = {
  result: () => undefined,
  failure: () => undefined,
  show: () => undefined,
  progress: (line) => void progressLines.push(line),
};

const waitUntilHealthy = async (): Promise<void> => {
  const { chain, amber, birch } = world;
  const head = await chain.head();
  await until(systemClock, 60_000, 'the first signature', () => chain.firstSignedAbove(head));
  const { records } = world.getContext('requester');
  await until(
    systemClock,
    60_000,
    'a ready standby',
    async () =>
      (await records.readReport(id, birch.id))?.synced === true &&
      (await records.readReport(id, amber.id))?.signing === true,
  );
  await systemClock.sleep(durationMs(2_000));
};

/** Approves every pending request, as a second operator would. */
const approveAll = async (signal: AbortSignal): Promise<void> => {
  const approver = world.getContext('approver');
  while (!signal.aborted) {
    await submitDecision(approver, validator, { answer: 'approve', purpose: 'approval' }).catch(
      () => undefined,
    );
    await systemClock.sleep(durationMs(500), signal).catch(() => undefined);
  }
};

beforeAll(async () => {
  dir = mkdtempSync(join(tmpdir(), 'baton-real-'));
  const scenario = { ...scenarios.switchover, power: false, timing: slowTiming };
  world = await startWorld({
    clock: systemClock,
    chain: 'ticker',
    scenario,
    guarded: true,
    keep: false,
    built: null,
    withSlack: false,
    progress: (line) => void progressLines.push(line),
    onClose: (end) => {
      close = end;
    },
  });
  await waitUntilHealthy();
});
afterAll(async () => {
  await close();
  rmSync(dir, { recursive: true, force: true });
});

/** Every secret in the table and in the executions' histories. */
const collectSecrets = async (
  context: Context,
  executions: readonly string[],
): Promise<string[]> => {
  const client = new DynamoDBClient({
    ...localCredentials,
    endpoint: String(world.cloud.endpoints['AWS_ENDPOINT_URL_DYNAMODB']),
  });
  const table = { client, table: world.cloud.deployment.table };
  const sealed = (await context.lease.read(id))?.sealed;
  const vault = await readItem(table, itemKeys.vault(validator));
  const tokens: string[] = [];
  for (const execution of executions) {
    const events = await context.workflow.fullHistory(execution as never);
    tokens.push(
      ...[...JSON.stringify(events).matchAll(/token\\*":\\*"([^"\\]+)/g)].map(
        ([, token = '']) => token,
      ),
    );
    for (const id of findApprovalIds(events)) {
      tokens.push((await new Approvals(table).read(id))?.token ?? '');
    }
  }
  client.destroy();
  return [
    ...tokens,
    sealed?.box,
    sealed?.dataKey,
    sealed?.grantToken,
    vault?.['box']?.S,
    vault?.['dataKey']?.S,
  ].map(String);
};

test('there and back with timings; each move leaves a valid bundle without secrets', async () => {
  const requester: Context = cloudContext(world.cloud, operatorArns.requester, output);
  const stop = new AbortController();
  const approving = approveAll(stop.signal);
  const from = await world.chain.head();
  const done = await drillReal(requester, validator, { yes: true });
  stop.abort();
  await approving;
  const result = done.json;
  expect(done.lines.join('\n')).toContain('Who may sign now: amber, in term 3.');
  expect(result).toMatchObject({
    ok: true,
    holder: world.amber.id,
    legs: [{ status: 'SUCCEEDED' }, { status: 'SUCCEEDED' }],
  });
  for (const { fencedMs, releasedMs, signedMs } of result.legs) {
    expect(fencedMs).toBeGreaterThan(0);
    expect(releasedMs).toBeGreaterThan(fencedMs ?? NaN);
    expect(signedMs).toBeGreaterThan(releasedMs ?? NaN);
  }
  const findings = await world.chain.findings({
    from,
    switchedAt: from,
    oldNode: 'amber',
    newNode: null,
  });
  expect(findings.doubleSigned).toBe(0);

  const executions = result.legs.map(({ execution }) => execution);
  const secrets = await collectSecrets(requester, executions);
  // For each move: the task token in the history and in the record, and the sealed key with its
  // grant. Also the vault.
  expect(secrets.length).toBeGreaterThanOrEqual(9);
  expect(secrets.filter((secret) => secret.length < 8)).toEqual([]);
  for (const execution of executions) {
    const file = join(dir, execution);
    const made = await bundle(requester, execution, { out: file, force: false });
    expect(statSync(file).mode & 0o777).toBe(0o600);
    const text = readFileSync(file, 'utf8');
    expect(secrets.filter((secret) => text.includes(secret))).toEqual([]);
    const checked = verifyBundle(file, { expect: made.json.last });
    expect(checked.json).toMatchObject({ ok: true, expected: true, execution });
    expect(checked.json.claims.map(({ claim, state }) => `${claim} ${state}`)).toEqual([
      'records holds',
      'plan holds',
      'configuration holds',
      'history holds',
      'approval holds',
      'release holds',
      'evidence holds',
    ]);
    for (const kind of [
      'gate',
      'people',
      'evidence',
      'lease',
      'node',
      'timings',
      'request',
      'event',
    ]) {
      expect(text).toContain(`"kind":"${kind}"`);
    }
  }
  const reported = await report(requester, validator, { days: '1', objective: '45' });
  expect(reported.json).toMatchObject({
    validators: [
      { now: { runs: 2, drills: 2, recoveries: 2, within: 2, share: 1 }, drillOverdue: false },
    ],
    unread: 0,
  });
});
