import { expect, test } from 'vitest';
import { evaluateAccess, type Identity } from './ask.ts';
import { account, region, resolveStack, vantageParameters, type Stack } from './stack.ts';

/** A service that encrypts a resource with TableKey calls KMS on behalf of its own caller. */

const home = resolveStack({ SlackEnabled: 'true', RelayEnabled: 'true', DrillsEnabled: 'true' });
const vantage = resolveStack(vantageParameters(home.resolved));

/** The services of the resources that are encrypted with the key, such as `logs`. */
const servicesUsingKey = ({ resolved }: Stack): string[] => {
  const setting = new RegExp(`"Kms\\w*KeyId":"${resolved.attribute('TableKey', 'Arn')}"`, 'i');
  const services = Object.values(resolved.resources)
    .filter(({ Properties }) => setting.test(JSON.stringify(Properties)))
    .map(({ Type }) => Type.split('::')[1]?.toLowerCase() ?? '');
  return [...new Set(services)].sort();
};

const mayUse = async (stack: Stack, who: Identity, service: string, callerAccount = account) => {
  const verdicts = [];
  for (const action of ['kms:DescribeKey', 'kms:Encrypt', 'kms:Decrypt', 'kms:GenerateDataKey']) {
    const { allowed } = await evaluateAccess(stack, {
      who,
      action,
      resource: stack.resolved.attribute('TableKey', 'Arn'),
      context: {
        'kms:CallerAccount': callerAccount,
        'kms:ViaService': `${service}.${region}.amazonaws.com`,
      },
    });
    verdicts.push(allowed);
  }
  return verdicts;
};

test.each([
  ['home', home, ['dynamodb', 'logs', 'sns', 'sqs']],
  ['vantage', vantage, ['logs', 'sns', 'sqs']],
])('an administrator can create every encrypted resource of a %s stack', async (_, stack, all) => {
  expect(servicesUsingKey(stack)).toEqual(all);
  for (const service of servicesUsingKey(stack)) {
    expect(await mayUse(stack, { admin: 'admin' }, service), service).not.toContain(false);
  }
});

test('the deployer and every function can use the key through CloudWatch Logs', async () => {
  const functionRoles = Object.values(home.resolved.resources)
    .filter(({ Type }) => Type === 'AWS::Serverless::Function')
    .map(({ Properties }) => Properties['Role']);
  const roles = Object.keys(home.roleArn).filter((id) => functionRoles.includes(home.roleArn[id]));
  expect(roles).toHaveLength(functionRoles.length);
  for (const role of ['DeployerRole', ...roles]) {
    expect(await mayUse(home, { role }, 'logs'), role).not.toContain(false);
  }
});

test('another account cannot use the key through CloudWatch Logs', async () => {
  const other = '999999999999';
  const who = {
    arn: `arn:aws:iam::${other}:role/admin`,
    session: 'admin',
    policies: [{ holder: 'admin', statements: [{ Effect: 'Allow', Action: '*', Resource: '*' }] }],
    context: {},
  } as const;
  expect(await mayUse(home, who, 'logs', other)).not.toContain(true);
});
