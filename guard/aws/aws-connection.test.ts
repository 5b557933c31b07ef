import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { readItem } from '../../adapters/aws/stores/items.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { durationMs, monotonicMs } from '../../core/safety/time.ts';
import { createSelfSigned } from '../../test/support/certificate.ts';
import { tempDirForTest } from '../../test/support/temp-dir.ts';
import { TlsServer } from '../../test/support/tls-server.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { connectToAws } from './aws-connection.ts';
import type { GuardConfig } from '../config/config.ts';
import { waitFor } from '../../test/support/wait.ts';
import { ManualTimeouts } from '../../test/support/patient-clock.ts';

const role = 'arn:aws:iam::123456789012:role/node';
const session = `<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>session</AccessKeyId>
<SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>2099-01-01T00:00:00Z</Expiration>
</Credentials></AssumeRoleResult></AssumeRoleResponse>`;

/** DynamoDB and STS over TLS. Both reject the access key `expired`, each with its own error. */
const startAws = async ({ trusted = true, body = '{}', date = new Date() } = {}) => {
  const certificate = createSelfSigned();
  const server = new TlsServer(certificate, ({ headers }, response) => {
    const isSts = headers['x-amz-target'] === undefined;
    const isExpired = headers.authorization?.includes('Credential=expired/') === true;
    const rejection = isSts
      ? '<ErrorResponse><Error><Code>ExpiredToken</Code></Error></ErrorResponse>'
      : '{"__type":"com.amazon.coral.service#ExpiredTokenException"}';
    const success = isSts ? session : body;
    response.setHeader('date', date.toUTCString());
    response.writeHead(isExpired ? 400 : 200).end(isExpired ? rejection : success);
  });
  await server.start();
  const authorities = getCACertificates();
  if (trusted) setDefaultCACertificates([certificate.cert]);
  const file = join(tempDirForTest('agent-'), 'credentials');
  const writeKey = (key: string) =>
    writeFileSync(file, `[default]\naws_access_key_id=${key}\naws_secret_access_key=s\n`);
  writeKey('valid');
  vi.stubEnv('AWS_ENDPOINT_URL', server.url)
    .stubEnv('AWS_SHARED_CREDENTIALS_FILE', file)
    .stubEnv('AWS_CONFIG_FILE', '/dev/null')
    .stubEnv('AWS_PROFILE', 'default');
  for (const name of ['https_proxy', 'HTTPS_PROXY', 'no_proxy', 'NO_PROXY']) vi.stubEnv(name, '');
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    setDefaultCACertificates(authorities);
    await server.close();
  });
  return { writeKey, port: Number(new URL(server.url).port) };
};

const timeouts = new ManualTimeouts();

/** A proxy that requires a password, and tunnels only to the fake AWS. */
const startProxy = async (awsPort: number, password = 'p%40ss') => {
  const proxy = { mode: 'up', tunnels: 0, sockets: new Set<Duplex>(), host: '' };
  const server = createServer().on('connect', ({ headers }, socket: Duplex) => {
    proxy.sockets.add(socket);
    socket.on('error', () => socket.destroy());
    if (proxy.mode === 'hanging') return timeouts.expire();
    if (headers['proxy-authorization'] !== `Basic ${btoa('guard:p@ss')}`) {
      socket.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
    } else if (proxy.mode === 'forbidding') socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
    else {
      proxy.tunnels += 1;
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      const upstream = connect(awsPort, '127.0.0.1').on('error', () => socket.destroy());
      socket.on('close', () => upstream.destroy());
      socket.pipe(upstream).pipe(socket);
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  proxy.host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  vi.stubEnv('https_proxy', `http://guard:${password}@${proxy.host}`);
  const stop = () => {
    for (const socket of proxy.sockets) socket.destroy();
    server.close();
  };
  onTestFinished(stop);
  return Object.assign(proxy, { stop });
};

const startGuard = (overrides: { role?: string } = {}) => {
  const logs: string[] = [];
  let nowMs = 0;
  const config = { node: 'mi-0b0b0000000000002', table: 'baton', ...overrides };
  const { table, clock } = connectToAws(
    { ...config, timing: { readTimeoutMs: 60_000 } } as GuardConfig,
    {
      region: 'us-east-1',
      log: (message) => logs.push(message),
      clock: { ...systemClock, monotonicMs: () => monotonicMs(nowMs) },
    },
  );
  onTestFinished(() => table.client.destroy());
  /** Whether a read succeeds, one second after the last. */
  const read = (signal?: AbortSignal) => {
    nowMs += 1_000;
    return readItem(table, 'lease#hub-1', signal).then(
      () => true,
      () => false,
    );
  };
  return { logs, read, clock, wait: (lengthMs: number) => (nowMs += lengthMs) };
};

describe('behind a proxy', () => {
  test('STS and DynamoDB are reached through it, and the tunnel is reused', async () => {
    const proxy = await startProxy((await startAws()).port);
    const { logs, read } = startGuard({ role });
    expect([await read(), await read(), await read()]).toEqual([true, true, true]);
    expect(proxy.tunnels).toBe(2);
    expect(logs).toEqual([wording(proxy.host)]);
  });

  test('no_proxy bypasses it', async () => {
    const proxy = await startProxy((await startAws()).port);
    vi.stubEnv('no_proxy', 'example.com, 127.0.0.1');
    expect([await startGuard().read(), proxy.sockets.size]).toEqual([true, 0]);
  });

  test('a wrong password is named once as the cause, and never logged', async () => {
    await startProxy((await startAws()).port, 'wrong-secret');
    const { logs, read } = startGuard();
    expect([await read(), await read()]).toEqual([false, false]);
    expect(logs.slice(1)).toEqual([wording('us-east-1', 'ERR_PROXY_TUNNEL', '407', 'https_proxy')]);
    expect(logs.join()).not.toContain('wrong-secret');
  });

  test('each failure of the proxy is named, and so is the recovery', async () => {
    const proxy = await startProxy((await startAws()).port);
    const { logs, read } = startGuard();
    proxy.mode = 'forbidding';
    await read();
    proxy.mode = 'hanging';
    await read(timeouts.timeout(durationMs(100)));
    proxy.mode = 'up';
    await read();
    proxy.stop();
    await waitFor(async () => {
      await read();
      expect(logs.at(-1)).toContain('ECONNREFUSED');
    });
    expect(logs.slice(1, 4)).toEqual([
      wording('ERR_PROXY_TUNNEL', '403'),
      wording('TimeoutError'),
      wording(),
    ]);
  });

  test('the certificate of AWS is still verified', async () => {
    await startProxy((await startAws({ trusted: false })).port);
    const { logs, read } = startGuard();
    expect(await read()).toBe(false);
    expect(logs.at(-1)).toEqual(wording('TLS'));
  });

  test('an unusable setting is logged, and the guard connects directly', async () => {
    await startAws();
    vi.stubEnv('https_proxy', 'socks5://127.0.0.1:1');
    const { logs, read } = startGuard();
    expect(await read()).toBe(true);
    expect(logs).toEqual([wording('https_proxy')]);
  });
});

test('a response that is not from AWS is named as the cause, and never logged', async () => {
  await startAws({ body: '<html>Blocked by policy</html>' });
  const { logs, read } = startGuard();
  expect(await read()).toBe(false);
  expect(logs).toEqual([wording('SyntaxError', 'AWS_ENDPOINT_URL')]);
  expect(logs.join()).not.toContain('Blocked');
});

test.each([
  ['its own role', {}, ['us-east-1', 'ExpiredTokenException']],
  ['an assumed role', { role }, [role, 'ExpiredToken']],
])(
  'a node with %s that boots with expired credentials reads as soon as they are replaced',
  async (_, overrides, data) => {
    const { writeKey } = await startAws();
    writeKey('expired');
    const { logs, read } = startGuard(overrides);
    expect(await read()).toBe(false);
    expect(logs[0]).toEqual(wording(...data));
    writeKey('valid');
    expect(await read()).toBe(true);
  },
);

test("the guard knows AWS's time from its first read on, whatever its own clock shows", async () => {
  const date = new Date('2020-08-14T17:30:00Z');
  await startAws({ date });
  const { read, clock, wait } = startGuard();
  expect(clock.awsEpochMs?.()).toBe(null);
  await read();
  wait(5_000);
  expect(clock.awsEpochMs?.()).toBe(date.getTime() + 5_000);
});

test('a request that the guard cancels is not a failure', async () => {
  await startAws();
  const { logs, read } = startGuard();
  expect([await read(AbortSignal.abort()), logs]).toEqual([false, []]);
});
