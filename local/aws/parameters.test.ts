import { GetParameterCommand, SSMClient } from '@aws-sdk/client-ssm';
import { afterAll, expect, test } from 'vitest';
import { systemClock } from '../../adapters/os/clock.ts';
import { loadDeployment } from '../deployment.ts';
import { templateFile } from '../../infra/build/built.ts';
import { createSecureParameter } from './parameters.ts';
import { startAwsServer } from './server.ts';
import { LocalSsm } from './ssm.ts';

const deployment = loadDeployment(templateFile, { SlackEnabled: 'true' });
const parameter = createSecureParameter(deployment, '/baton/slack', 'the secret');
const server = await startAwsServer([
  new LocalSsm({
    machines: { get: () => undefined },
    clock: systemClock,
    documents: {},
    visibleAfterMs: 0,
    parameters: [parameter],
  }),
]);
afterAll(() => server.close());

const getPrincipal = (id: string): string =>
  deployment.functions.find(({ logicalId }) => logicalId === id)?.principal ?? '';
const readAs = async (
  arn: string,
  options: { Name?: string; WithDecryption?: boolean } = {},
): Promise<string> => {
  const client = new SSMClient({
    region: 'us-east-1',
    endpoint: server.endpoint,
    credentials: server.principal(arn),
    maxAttempts: 1,
  });
  const { Parameter } = await client.send(
    new GetParameterCommand({ Name: '/baton/slack', WithDecryption: true, ...options }),
  );
  return Parameter?.Value ?? '';
};

test('principals that the template allows can read the parameter', async () => {
  for (const id of ['SlackFunction', 'RequestApprovalFunction']) {
    expect(await readAs(getPrincipal(id))).toBe('the secret');
  }
});

test('other principals cannot, whether or not it exists', async () => {
  for (const id of ['AnswerFunction', 'FenceFunction', 'ReleaseKeyFunction', 'WatchFunction']) {
    await expect(readAs(getPrincipal(id))).rejects.toMatchObject({ name: 'AccessDeniedException' });
  }
  await expect(
    readAs('arn:aws:sts::123456789012:assumed-role/baton-approver/alex'),
  ).rejects.toMatchObject({ name: 'AccessDeniedException' });
  await expect(
    readAs(getPrincipal('SlackFunction'), { Name: '/other/slack' }),
  ).rejects.toMatchObject({ name: 'ParameterNotFound' });
});

test('without decryption, the value is unreadable', async () => {
  const text = await readAs(getPrincipal('SlackFunction'), { WithDecryption: false });
  expect([text.length > 0, text.includes('secret')]).toEqual([true, false]);
});

test('in a stack without Slack, no principal can read it', () => {
  expect(
    createSecureParameter(loadDeployment(templateFile, {}), '/baton/slack', 'x').readers,
  ).toEqual([]);
});
