import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { guardDynamo } from '../../adapters/aws/clients.ts';
import { agentRetry } from '../../core/guard/ssm-agent.ts';
import { durationMs } from '../../core/safety/time.ts';
import { findRenewalSecond } from '../../test/support/ssm-agent.ts';
import { tempDirForTest } from '../../test/support/temp-dir.ts';
import { VirtualClock } from '../../test/support/virtual-clock.ts';
import { startMetadataService } from '../../test/support/aws/metadata-service.ts';
import type { GuardConfig } from '../config/config.ts';
import { createRenewingProvider, fetchCredentials, ignoreRootAwsSettings } from './credentials.ts';

const createHarness = () => {
  const clock = new VirtualClock();
  const sts = { calls: 0, tookMs: 100, down: false };
  const fetch = async () => {
    sts.calls += 1;
    await clock.sleep(durationMs(sts.tookMs));
    if (sts.down) throw new Error('down');
    return {
      accessKeyId: `key-${sts.calls}`,
      secretAccessKey: 's',
      expiration: new Date(clock.epochMs() + 3_600_000),
    };
  };
  const { credentials, onRejected } = createRenewingProvider({
    fetch,
    clock,
    waitMs: durationMs(1_000),
    onFailure: () => undefined,
  });
  const client = guardDynamo(1_000, { region: 'us-east-1', credentials });
  /** The key that the SDK would sign with after this time, and how long it waited for it. */
  const after = async (seconds: number) => {
    await clock.run(clock.sleep(durationMs(seconds * 1_000)));
    const startedMs = clock.monotonicMs();
    const key = await clock.run(client.config.credentials()).then(
      ({ accessKeyId }) => accessKeyId,
      () => null,
    );
    return [key, clock.monotonicMs() - startedMs];
  };
  return { sts, after, onRejected };
};

test('no read waits for a renewal, even while STS hangs for 50 minutes', async () => {
  const { sts, after } = createHarness();
  expect([await after(0), await after(299), await after(2), await after(1)]).toEqual([
    ['key-1', 100],
    ['key-1', 0],
    ['key-1', 0],
    ['key-2', 0],
  ]);
  Object.assign(sts, { down: true, tookMs: 9_000 });
  for (let minute = 0; minute < 50; minute += 1) expect(await after(60)).toEqual(['key-2', 0]);
  sts.down = false;
  await after(60);
  expect(await after(60)).toEqual([`key-${sts.calls}`, 0]);
});

test('without credentials a read fails within its timeout, and STS is not called for each read', async () => {
  const { sts, after } = createHarness();
  Object.assign(sts, { down: true, tookMs: 3_000 });
  expect(await after(0)).toEqual([null, 1_000]);
  for (let read = 0; read < 300; read += 1) expect((await after(0.2))[1]).toBeLessThan(1_001);
  expect(sts.calls).toBeLessThan(12);
});

test.each([
  ['as Baton configures it', agentRetry.maxSleepSeconds, true],
  ['with its own defaults', undefined, false],
])(
  'with the SSM agent %s (%s), an outage is over within two minutes: %s',
  async (_, cap, isSoon) => {
    const delays: number[] = [];
    for (const outageSeconds of [340, 3_700, 7_300]) {
      const { sts, after } = createHarness();
      const renewalSecond = findRenewalSecond(outageSeconds, cap);
      Object.assign(sts, { down: true, tookMs: 0 });
      let second = 0;
      for (let key = null; key === null; second += 5) {
        sts.down = second < renewalSecond;
        [key] = await after(5);
      }
      delays.push(second - outageSeconds);
    }
    expect(Math.max(...delays) <= 120).toBe(isSoon);
  },
);

test('the request after a rejection waits for new credentials, at most once a second', async () => {
  const { after, onRejected } = createHarness();
  await after(0);
  onRejected();
  expect([await after(0.5), await after(0.5), await after(5)]).toEqual([
    ['key-1', 0],
    ['key-2', 100],
    ['key-2', 0],
  ]);
});

test('a hybrid node reads the file that its agent has replaced', async () => {
  const dir = tempDirForTest('agent-');
  onTestFinished(() => {
    vi.unstubAllEnvs();
  });
  vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', join(dir, 'credentials'))
    .stubEnv('AWS_CONFIG_FILE', '/dev/null')
    .stubEnv('AWS_PROFILE', 'default');
  const config = { node: 'mi-0b0b0000000000002' } as GuardConfig;
  for (const key of ['first', 'second']) {
    writeFileSync(
      join(dir, 'credentials'),
      `[default]\naws_access_key_id=${key}\naws_secret_access_key=s\n`,
    );
    expect(await fetchCredentials(config, 'us-east-1')).toMatchObject({ accessKeyId: key });
  }
});

test.each([
  ['i-0a0a0000000000001', 'of-the-instance', undefined],
  ['mi-0b0b0000000000002', 'of-root', 'http://snapshots.invalid'],
])(
  "beside root's settings for other tools, %s uses the key %s",
  async (node, accessKeyId, endpoint) => {
    const metadata = await startMetadataService(() => ({
      role: 'node',
      accessKeyId: 'of-the-instance',
    }));
    onTestFinished(() => {
      metadata.close();
      vi.unstubAllEnvs();
    });
    const file = join(tempDirForTest('root-'), 'credentials');
    writeFileSync(file, '[default]\naws_access_key_id=of-root\naws_secret_access_key=s\n');
    vi.stubEnv('AWS_EC2_METADATA_SERVICE_ENDPOINT', metadata.url)
      .stubEnv('AWS_EC2_METADATA_DISABLED', undefined)
      .stubEnv('AWS_SHARED_CREDENTIALS_FILE', file)
      .stubEnv('AWS_CONFIG_FILE', '/dev/null')
      .stubEnv('AWS_PROFILE', 'default')
      .stubEnv('AWS_ENDPOINT_URL', 'http://snapshots.invalid')
      .stubEnv('AWS_ENDPOINT_URL_KMS', 'http://kms.invalid');
    const config = { node } as GuardConfig;
    ignoreRootAwsSettings(config, process.env);
    expect(await fetchCredentials(config, 'us-east-1')).toMatchObject({ accessKeyId });
    expect([process.env['AWS_ENDPOINT_URL'], process.env['AWS_ENDPOINT_URL_KMS']]).toEqual([
      endpoint,
      'http://kms.invalid',
    ]);
  },
);
