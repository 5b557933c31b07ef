import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeEach, expect, test } from 'vitest';
import { buildProgram } from '../../../cli/baton.ts';
import { loadSettings } from '../../../cli/shared/settings.ts';
import { loadLocalDeployment } from '../../../infra/build/artifacts.ts';
import { startAwsServer } from '../../../local/aws/server.ts';
import { localCloudFormation } from '../../../local/aws/stack.ts';
import { savedForms } from '../../support/saved-forms.ts';
import { tempDirForFile } from '../../support/temp-dir.ts';

const deployment = loadLocalDeployment();
const aws = await startAwsServer([localCloudFormation(deployment, () => 'http://127.0.0.1:1')]);
const dir = tempDirForFile('settings-');
const { env } = process;
const before = { ...env };
const clear = (): void => {
  for (const name of Object.keys(env)) if (/^(AWS|BATON)_/.test(name)) delete env[name];
};
const loggedIn = { AWS_ACCESS_KEY_ID: 'AKLOCALROOT', AWS_SECRET_ACCESS_KEY: 'local' };
const machine = 'arn:aws:states:eu-central-1:123456789012:stateMachine:prod-failover';
const load = (variables: object, options: object = {}): Promise<void> => {
  Object.assign(env, variables);
  return loadSettings({ json: false, verbose: false, ...options });
};

beforeEach(() => {
  clear();
  Object.assign(env, {
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_ENDPOINT_URL: aws.endpoint,
    AWS_CONFIG_FILE: '/dev/null',
    AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
  });
});
afterEach(() => {
  clear();
  Object.assign(env, before);
});
afterAll(async () => {
  await aws.close();
});

test('all missing settings are reported together', async () => {
  await expect(load({ BATON_TABLE: 'baton' })).rejects.toMatchObject({
    code: 'InputInvalid',
    message:
      'BATON_KMS_KEY is not set; BATON_STATE_MACHINE is not set; AWS credentials are missing; no AWS Region is set',
  });
});
test('the stack baton is found without any variable', async () => {
  await load({ ...loggedIn, AWS_DEFAULT_REGION: 'us-east-1' });
  expect(env).toMatchObject({
    BATON_TABLE: deployment.table,
    BATON_KMS_KEY: deployment.custodyKey,
    BATON_STATE_MACHINE: deployment.stateMachineArn,
    BATON_TOPIC: deployment.topicArn,
  });
});
test('variables are trimmed and used, unless --stack is given', async () => {
  await load({ ...loggedIn, BATON_KMS_KEY: '"key"\r', BATON_STATE_MACHINE: `${machine}\r` });
  expect(env).toMatchObject({
    BATON_KMS_KEY: 'key',
    BATON_STATE_MACHINE: machine,
    AWS_REGION: 'eu-central-1',
  });
  await load({}, { stack: 'baton' });
  expect(env['BATON_KMS_KEY']).toBe(deployment.custodyKey);
});
test('a missing stack and refused credentials give different errors', async () => {
  await expect(load(loggedIn, { stack: 'prod', region: 'eu-west-1' })).rejects.toThrow(
    'there is no stack prod in eu-west-1',
  );
  await expect(load({ AWS_ACCESS_KEY_ID: 'OTHER' })).rejects.toThrow(
    'AWS refuses your credentials',
  );
});
test.each(savedForms)('a .env saved as %s is read', async (_, save) => {
  const settings = join(dir, '.env');
  writeFileSync(
    settings,
    save(`BATON_KMS_KEY=key\n# the workflow\nexport BATON_STATE_MACHINE="${machine}"\nPATH=/none`),
  );
  await load(loggedIn, { settings });
  expect(env).toMatchObject({
    BATON_KMS_KEY: 'key',
    BATON_STATE_MACHINE: machine,
    PATH: before['PATH'],
  });
});
test('every command is in a help group, and every help text fits 80 columns', () => {
  const program = buildProgram();
  expect(program.commands.filter((command) => command.summary() === '')).toEqual([]);
  const lines = [program, ...program.commands].flatMap((item) =>
    item.helpInformation().split('\n'),
  );
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
});
