import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { buildProgram } from '../../../cli/baton.ts';
import { loadSettings } from '../../../cli/operations/stack/settings.ts';
import { loadLocalDeployment } from '../../../infra/build/artifacts.ts';
import { startAwsServer } from '../../../local/aws/server.ts';
import { localCloudFormation } from '../../../local/aws/stack.ts';
import { closeServer, listen } from '../../../local/loopback.ts';
import { savedForms } from '../../support/cli/saved-forms.ts';
import { tempDirForFile, tempDirForTest } from '../../support/temp-dir.ts';
import { expectFailure } from '../../support/cli/messages.ts';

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
  await expectFailure(() => load({ BATON_TABLE: 'baton' }), 'InputInvalid');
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
  await expectFailure(() => load(loggedIn, { stack: 'prod', region: 'eu-west-1' }), 'InputInvalid');
  await expectFailure(() => load({ AWS_ACCESS_KEY_ID: 'OTHER' }), 'InputInvalid');
});
describe('in a folder whose samconfig.toml deploys ours in eu-west-1', () => {
  const outputs = ['LeaseTableArn', 'CustodyKeyArn', 'StateMachineArn', 'TopicArn', 'ApprovalsUrl'];

  /** @returns the stack that was found, as NAME@REGION, and the warnings. */
  const find = async (
    stacks: readonly string[],
    variables: object,
    { options = {}, refusal = 'ValidationError', isEjected = true } = {},
  ): Promise<string[]> => {
    const server = createServer((request, response) => {
      void text(request).then((body) => {
        const region = request.headers.authorization?.split('/')[2];
        const stack = `${new URLSearchParams(body).get('StackName')}@${region}`;
        if (!stacks.includes(stack)) {
          response.writeHead(400);
          response.end(`<ErrorResponse><Error><Code>${refusal}</Code></Error></ErrorResponse>`);
          return;
        }
        const members = outputs.map(
          (key) =>
            `<member><OutputKey>${key}</OutputKey><OutputValue>${stack}</OutputValue></member>`,
        );
        response.end(
          `<DescribeStacksResponse><DescribeStacksResult><Stacks><member><Outputs>${members.join('')}</Outputs></member></Stacks></DescribeStacksResult></DescribeStacksResponse>`,
        );
      });
    });
    const previous = process.cwd();
    process.chdir(tempDirForTest('ejected-'));
    onTestFinished(() => {
      process.chdir(previous);
      return closeServer(server);
    });
    writeFileSync(
      'samconfig.toml',
      '[default.deploy.parameters]\nstack_name = "ours"\nregion = "eu-west-1"\n',
    );
    mkdirSync('guard');
    if (isEjected) writeFileSync('guard/VERSION', '');
    Object.assign(env, loggedIn, variables, { AWS_ENDPOINT_URL: await listen(server) });
    const warnings: string[] = [];
    await loadSettings({ json: false, verbose: false, ...options }, (line) => warnings.push(line));
    expect(env['BATON_TABLE']).toContain(`@${env['AWS_REGION']}`);
    return [String(env['BATON_TABLE']), ...warnings];
  };
  const ours = 'ours@eu-west-1';
  const elsewhere = { AWS_REGION: 'us-east-1' };

  test('that stack is used if no Region is set', async () => {
    expect(await find([ours], {})).toEqual([ours]);
  });
  test.each(['ValidationError', 'AccessDenied'])(
    'that stack is used after a %s where the profile points',
    async (refusal) => {
      expect(await find([ours], elsewhere, { refusal })).toEqual([ours]);
    },
  );
  test('a stack where the profile points still comes first, with a warning', async () => {
    expect(await find([ours, 'baton@us-east-1'], elsewhere)).toEqual([
      'baton@us-east-1',
      expect.stringMatching(/samconfig\.toml.* ours .*eu-west-1/),
    ]);
  });
  test.each([
    [{ region: 'us-east-1' }, / ours .*us-east-1/],
    [{ stack: 'other' }, / other .*eu-west-1/],
  ])('%j is never overridden', async (options, where) => {
    await expect(find([ours], elsewhere, { options })).rejects.toThrow(where);
  });
  test('the file of another application is ignored', async () => {
    await expect(find([ours], elsewhere, { isEjected: false })).rejects.toThrow(
      / baton .*us-east-1/,
    );
  });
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
