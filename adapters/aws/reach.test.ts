import { STSClient } from '@aws-sdk/client-sts';
import { describe, expect, test } from 'vitest';
import { createWire, Refusal, type FakeResponse } from '../../test/support/chains/wire.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { assumeRole, createRemoteClients, parseHome } from './reach.ts';

const home = {
  partition: 'aws-cn',
  region: 'cn-north-1',
  account: '111111111111',
  stack: 'prod',
  externalId: 'key-1',
};
const issued = {
  AccessKeyId: 'id',
  SecretAccessKey: 'secret',
  SessionToken: 'token',
  Expiration: '2026-01-01T11:00:00Z',
};
const credentials = {
  accessKeyId: 'id',
  secretAccessKey: 'secret',
  sessionToken: 'token',
  expiration: new Date(issued.Expiration),
};

const toXml = (name: string, content: string) => `<${name}>${content}</${name}>`;
const buildResult = (content: string) =>
  toXml('AssumeRoleResponse', toXml('AssumeRoleResult', content));
const buildGrant = (omitted?: string) => {
  const fields = Object.entries(issued).filter(([name]) => name !== omitted);
  return buildResult(toXml('Credentials', fields.map((field) => toXml(...field)).join('')));
};
const stsWith = (...responses: FakeResponse[]) => {
  const { sent, options } = createWire((_, index) => responses[index] ?? new Error('unexpected'));
  return { sent, sts: new STSClient(options) };
};

describe('the home site', () => {
  test.each([
    ['prod', 'arn:aws-cn:kms:cn-north-1:111111111111:key/key-1'],
    ['my-failover-stack', 'key-1'],
  ])('is read from the state machine of %s and the key %s', (stack, key) => {
    const stateMachine = `arn:aws-cn:states:cn-north-1:111111111111:stateMachine:${stack}-failover`;
    expect(parseHome(stateMachine, key)).toEqual({ ...home, stack });
  });
  test('is blank without them', () => {
    expect(parseHome('', '')).toEqual({
      partition: '',
      region: '',
      account: '',
      stack: '',
      externalId: '',
    });
  });
});

describe('assuming a role', () => {
  const input = { RoleArn: 'arn:aws:iam::222222222222:role/reach', RoleSessionName: 'session' };
  test('returns credentials with their expiry', async () => {
    const { sent, sts } = stsWith(buildGrant());
    expect(await assumeRole(sts, input)).toEqual(credentials);
    expect(sent).toEqual([{ action: 'AssumeRole', input }]);
  });
  test('names the role in a refusal', async () => {
    const name = `AccessDenied for ${input.RoleArn}`;
    await expect(assumeRole(stsWith(new Refusal('AccessDenied')).sts, input)).rejects.toMatchObject(
      { name, message: name, cause: { name: 'AccessDenied' } },
    );
  });
  test.each([
    { field: 'Credentials', response: buildResult(toXml('PackedPolicySize', '6')) },
    ...Object.keys(issued).map((field) => ({ field, response: buildGrant(field) })),
  ])('fails on a response without $field', async ({ response }) => {
    await expect(assumeRole(stsWith(response).sts, input)).rejects.toMatchObject({
      name: `Error for ${input.RoleArn}`,
      cause: { message: wording() },
    });
  });
});

describe('a remote client', () => {
  const setUp = () => {
    const { sent, sts } = stsWith(buildGrant(), buildGrant());
    return {
      sent,
      getClient: createRemoteClients({ home, sts, purpose: 'fence' }, (config) => config),
    };
  };
  test.each([undefined, {}, { account: home.account, region: home.region }])(
    'is not needed at home: %j',
    (site) => {
      expect(setUp().getClient(site)).toBeUndefined();
    },
  );
  test.each([
    [{ account: '222222222222' }, '222222222222', home.region],
    [{ region: 'cn-northwest-1' }, home.account, 'cn-northwest-1'],
  ])(
    'for %j assumes the role of that site whenever it needs credentials',
    async (site, account, region) => {
      const { sent, getClient } = setUp();
      const client = getClient(site);
      expect(client?.region).toBe(region);
      expect([await client?.credentials(), await client?.credentials()]).toEqual([
        credentials,
        credentials,
      ]);
      const RoleArn = `arn:aws-cn:iam::${account}:role/prod-reach-${region}-fence`;
      const request = {
        action: 'AssumeRole',
        input: { RoleArn, RoleSessionName: 'baton-fence', ExternalId: 'key-1' },
      };
      expect(sent).toEqual([request, request]);
    },
  );
  test('is created once for each site', () => {
    const { getClient } = setUp();
    const first = getClient({ account: '222222222222' });
    expect(getClient({ account: '333333333333' })).not.toBe(first);
    expect(getClient({ account: '222222222222', region: home.region })).toBe(first);
  });
});
