import { afterEach, describe, expect, test, vi } from 'vitest';
import { dynamo, ec2, guardDynamo, kms, sfn, signingKms, sns, ssm, sts } from './clients.ts';

interface ClientInternals {
  readonly config: {
    readonly maxAttempts: () => Promise<number>;
    readonly requestHandler: {
      handle(request: never, options: { abortSignal: AbortSignal }): Promise<unknown>;
      httpHandlerConfigs(): object;
    };
  };
  destroy(): void;
}

/**
 * The limits that the SDK will apply. The handler resolves them on first use, and that request is
 * never sent.
 */
const readLimits = async (client: unknown): Promise<object> => {
  const made = client as ClientInternals;
  const { config } = made;
  await config.requestHandler
    .handle({} as never, { abortSignal: AbortSignal.abort() })
    .catch(() => undefined);
  const found = {
    ...config.requestHandler.httpHandlerConfigs(),
    maxAttempts: await config.maxAttempts(),
  };
  made.destroy();
  return found;
};

describe('each client has a timeout that throws, and a limit on attempts', () => {
  test.each([
    ['DynamoDB', dynamo, 2_000],
    ['Step Functions', sfn, 5_000],
    ['SSM', ssm, 5_000],
    ['KMS', kms, 3_000],
    ['EC2', ec2, 5_000],
    ['SNS', sns, 5_000],
    ['STS', sts, 3_000],
  ])('%s', async (_, make, requestTimeout) => {
    expect(await readLimits(make())).toMatchObject({
      maxAttempts: 3,
      connectionTimeout: 1_000,
      requestTimeout,
      throwOnRequestTimeout: true,
    });
  });
  test.each([
    ['DynamoDB', dynamo],
    ['Step Functions', sfn],
    ['KMS', kms],
    ['the guard’s table', (place: { region: string }) => guardDynamo(750, place)],
  ])('%s in another Region', async (_, make) => {
    const there = make({ region: 'eu-north-1' }) as unknown as {
      config: { region: () => Promise<string> };
      destroy(): void;
    };
    expect(await there.config.region()).toBe('eu-north-1');
    there.destroy();
  });
  test("the guard's client makes one attempt, within the guard's read timeout", async () => {
    const limits = {
      maxAttempts: 1,
      connectionTimeout: 750,
      requestTimeout: 750,
      throwOnRequestTimeout: true,
    };
    expect(await readLimits(guardDynamo(750))).toMatchObject(limits);
  });
});

test('the signing client makes two short attempts', async () => {
  expect(await readLimits(signingKms({ region: 'eu-north-1' }))).toMatchObject({
    maxAttempts: 2,
    connectionTimeout: 500,
    requestTimeout: 700,
  });
});

describe('a proxy', () => {
  const { versions } = process;
  const readAgentOptions = async (proxy: string): Promise<object> => {
    vi.stubEnv('https_proxy', proxy);
    vi.stubEnv('HTTPS_PROXY', proxy);
    // A version that supports proxies, whichever runs the test.
    Object.defineProperty(process, 'versions', { value: { ...versions, node: '24.5.0' } });
    const limits = (await readLimits(dynamo())) as { httpsAgent: { options: object } };
    return limits.httpsAgent.options;
  };
  afterEach(() => {
    vi.unstubAllEnvs();
    Object.defineProperty(process, 'versions', { value: versions });
  });

  test('comes from the environment, with a timeout for its tunnel', async () => {
    expect(await readAgentOptions('http://proxy.invalid:3128')).toMatchObject({
      proxyEnv: { https_proxy: 'http://proxy.invalid:3128/' },
      timeout: 30_000,
    });
  });
  test.each(['', 'socks5://proxy.invalid'])('of %j is not used', async (proxy) => {
    expect(await readAgentOptions(proxy)).not.toHaveProperty('proxyEnv');
  });
});
