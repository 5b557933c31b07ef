import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { cloudContext } from '../../../cli/operations/sandbox/context.ts';
import { alertTest } from '../../../cli/commands/alert-test/alert-test.ts';
import { createOutput } from '../../../cli/io/output.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { everySecret, hookSecret, oldHookSecret, Receivers } from '../../support/alerts/relay.ts';
import { operatorArns, startCloud, type Cloud } from '../../../local/cloud.ts';
import { loadDeployment } from '../../../local/deployment.ts';
import { templateFile } from '../../../infra/build/built.ts';
import { bundleFunctions } from '../../../infra/build/bundle.ts';
import { tempDirForFile } from '../../support/temp-dir.ts';

/**
 * An alert's deployed path through the local cloud: topic, subscription, bundled function,
 * parameter and receiver.
 */

const receivers = new Receivers();
const dir = tempDirForFile('baton-relay-');
let cloud: Cloud;

beforeAll(async () => {
  await receivers.start();
  const deployment = loadDeployment(templateFile, { DryRun: 'false', RelayEnabled: 'true' });
  const functions = deployment.functions.filter(({ name }) =>
    ['baton-relay', 'baton-alert-test', 'baton-take-request'].includes(name),
  );
  const relay = JSON.stringify({
    destinations: [
      {
        name: 'hook',
        kind: 'webhook',
        url: `${receivers.url}/hook/hookpathSECRET`,
        secrets: [hookSecret],
      },
      {
        name: 'other',
        kind: 'webhook',
        url: `${receivers.url}/hook/hookpathSECRET`,
        secrets: [oldHookSecret],
      },
    ],
  });
  const artifacts = {
    deployment: { ...deployment, functions },
    bundles: await bundleFunctions(functions),
  };
  // The table is created a day ago, because the schedule sends no test alert from a new stack.
  vi.setSystemTime(systemClock.epochMs() - 24 * 3_600_000);
  cloud = await startCloud({
    dir,
    clock: systemClock,
    machines: { get: () => undefined },
    artifacts,
    relay,
  }).finally(() => vi.useRealTimers());
}, 60_000);
afterAll(async () => {
  await cloud.close();
  await receivers.close();
});

const streams = {
  out: () => undefined,
  err: () => undefined,
  setExitCode: () => undefined,
  terminal: false,
};
const context = () =>
  cloudContext(
    cloud,
    operatorArns.requester,
    createOutput({ json: true, verbose: false }, streams),
  );

test('baton alert-test --wait reports the result at each destination', async () => {
  const result = await alertTest(context(), { wait: true });
  expect(result.lines.slice(1, 4)).toEqual([
    '  topic: taken',
    '  hook (webhook): taken',
    '  other (webhook): refused it (status 401)',
  ]);
  expect(result.exitCode).toBe(6);
  const [body = ''] = [...receivers.hooks.values()];
  const [, code = ''] = /--ack ([a-f0-9]{8})/.exec(body) ?? [];
  expect(await alertTest(context(), { ack: code })).toMatchObject({
    json: { acknowledged: true, by: operatorArns.requester },
  });
});

test("the scheduled function's test alert arrives too", async () => {
  const before = receivers.hooks.size;
  expect(await cloud.lambda.invoke('baton-alert-test', {})).toMatchObject({ ok: true });
  const until = systemClock.monotonicMs() + 20_000;
  while (receivers.hooks.size === before && systemClock.monotonicMs() < until) {
    await new Promise((next) => setTimeout(next, 50));
  }
  expect(receivers.hooks.size).toBe(before + 1);
});

test("the functions' logs contain no secret", () => {
  const log = readFileSync(join(dir, 'functions.log'), 'utf8');
  expect(log).toContain('not taken by other (webhook): refused it (status 401)');
  for (const secret of everySecret) expect(log).not.toContain(secret);
});
