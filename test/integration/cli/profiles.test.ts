import { createHash } from 'node:crypto';
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import {
  afterAll,
  afterEach,
  beforeEach,
  describe,
  expect,
  onTestFinished,
  test,
  vi,
} from 'vitest';
import { systemClock } from '../../../adapters/os/clock.ts';
import { root } from '../../../adapters/os/installation.ts';
import { checkPeople } from '../../../cli/operations/checks/check-people.ts';
import { checkProfiles } from '../../../cli/operations/checks/check-profiles.ts';
import {
  loadCredentials,
  localProfiles,
  openProfile,
} from '../../../cli/operations/stack/credentials.ts';
import type { BatonError } from '../../../core/errors.ts';
import { ServiceError, startAwsServer, type AwsServer } from '../../../local/aws/server.ts';
import { localSts } from '../../../local/aws/sts-sns.ts';
import { closeServer, listen } from '../../../local/loopback.ts';
import { People, readRoleProfile } from '../../infra/iam/people.ts';
import { resolveStack } from '../../infra/iam/stack.ts';
import { createHealthyStack } from '../../support/cli/healthy-stack.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';
import { setUpProfiles } from '../accounts/profiles.ts';
import { runInShell } from '../accounts/terminal.ts';
import { linesWith } from '../../support/cli/messages.ts';
import { toStableText } from '../../support/wording.ts';

/** The profiles of docs/guides/people.md, through the real SDK, against an STS that enforces the policies. */

const stack = resolveStack();
const device = 'arn:aws:iam::123456789012:mfa/robin';
const administrator = 'arn:aws:sts::123456789012:assumed-role/administrator/dana';
let people: People;
let refusal: ServiceError | undefined;
const aws: AwsServer = await startAwsServer(
  [
    localSts({
      clock: systemClock,
      stacks: () => [stack.resolved],
      open: (arn) => aws.principal(arn),
    }),
  ],
  (call) => (refusal ? Promise.reject(refusal) : people.authorize(call)),
);
const before = { ...process.env };
let home: string;
let config: string;

const setEnvironment = (variables: NodeJS.ProcessEnv): void => {
  for (const name of Object.keys(process.env))
    if (/^(AWS|BATON)_/.test(name)) delete process.env[name];
  Object.assign(process.env, variables);
};

beforeEach(() => {
  home = tempDirForTest('profiles-');
  people = new People(stack);
  refusal = undefined;
  const files = setUpProfiles(people, 'two', {
    dir: home,
    issueKey: (arn) => aws.principal(arn),
    administrator: `[default]\naws_access_key_id=${aws.principal(administrator).accessKeyId}\naws_secret_access_key=local\n`,
  }).env('robin');
  config = files['AWS_CONFIG_FILE'] ?? '';
  vi.stubEnv('HOME', home);
  setEnvironment({
    ...files,
    AWS_ENDPOINT_URL: aws.endpoint,
    AWS_REGION: 'us-east-1',
    AWS_EC2_METADATA_DISABLED: 'true',
  });
});
afterEach(() => {
  vi.unstubAllEnvs();
  setEnvironment(before);
});
afterAll(() => aws.close());

const edit = (from: string | RegExp, to: string): void =>
  writeFileSync(config, readFileSync(config, 'utf8').replaceAll(from, to));
const withoutMfa = (): void => edit(/^mfa_serial.*$/gm, '');

const printFailure = (attempt: Promise<unknown>): Promise<string> =>
  attempt.then(
    () => 'no failure',
    ({ reason, message, fix }: BatonError) => `${reason}: ${message}\nnext: ${fix}`,
  );

describe('a profile for an IAM user', () => {
  test('gives a session in the user’s name, once for each code', async () => {
    const code = people.nextCode(device);
    expect(await localProfiles.identify('custodian', code)).toBe(
      'arn:aws:sts::123456789012:assumed-role/baton-custodian/robin',
    );
    const printed = await printFailure(openProfile('approver', code));
    expect(printed).toMatch(/^CredentialsInvalid: /);
    expect(printed).toMatchSnapshot();
  });

  const denied =
    'AccessDenied: User: arn:aws:iam::123456789012:user/robin is not authorized to perform: sts:AssumeRole';
  test.each<[string, () => unknown, string, string]>([
    [
      'is missing',
      () => edit('custodian]', 'keys]'),
      'requester, approver, keys',
      '[profile custodian]',
    ],
    [
      'has a missing source',
      () => edit('source_profile = robin', 'source_profile = me'),
      'source_profile = me',
      'aws configure --profile me',
    ],
    ['has no source', () => edit('source_profile = robin', ''), 'role_arn', 'source_profile'],
    [
      'has no session name',
      () => edit('role_session_name = robin', ''),
      denied,
      'role_session_name = robin',
    ],
    [
      'has the wrong capitals',
      () => edit('name = robin', 'name = Robin'),
      denied,
      'role_session_name = robin',
    ],
    ['has no MFA device', withoutMfa, denied, 'mfa_serial'],
    [
      'names another’s device',
      () => edit('mfa/robin', 'mfa/alex'),
      'unable to validate MFA code',
      'arn:aws:iam::123456789012:mfa/alex',
    ],
    [
      'names another account',
      () => edit('123456789012:role', '111111111111:role'),
      denied,
      'role_arn',
    ],
    [
      'belongs to no group',
      () => people.users.get('robin')?.groups.clear(),
      denied,
      'aws iam add-user-to-group --user-name robin --group-name baton-assume-custodian',
    ],
    [
      'starts from an administrator’s role',
      () => [withoutMfa(), edit('source_profile = robin', 'source_profile = default')],
      `${administrator} is not authorized`,
      'baton-custodian',
    ],
    [
      'has a deleted key',
      () =>
        (refusal = new ServiceError(
          'InvalidClientTokenId',
          'The security token included in the request is invalid.',
        )),
      'The security token included in the request is invalid',
      'aws configure --profile robin',
    ],
    [
      'is used with a wrong clock',
      () =>
        (refusal = new ServiceError(
          'SignatureDoesNotMatch',
          'Signature expired: 20260101T000000Z is now earlier',
        )),
      'Signature expired',
      'clock',
    ],
  ])('that %s is reported with the cause and the next step', async (_, change, cause, next) => {
    change();
    const [message, fix] = (
      await printFailure(openProfile('custodian', people.nextCode(device)))
    ).split('\n');
    expect([message, fix]).toEqual([expect.stringContaining(cause), expect.stringContaining(next)]);
    expect(message).toMatch(/^CredentialsInvalid: /);
    expect(fix).not.toContain('sso login');
    expect(toStableText(`${message}\n${fix}`)).toMatchSnapshot();
  });

  test('with a wrong secret does not print the request that AWS quotes', async () => {
    const message = 'The request signature does not match.\n\nx-amz-security-token:secret-token';
    refusal = new ServiceError('SignatureDoesNotMatch', message);
    const printed = await printFailure(openProfile('custodian', people.nextCode(device)));
    expect(printed).toMatchSnapshot();
    expect(printed).not.toContain('secret-token');
  });

  test('is refused with a code of five digits', async () => {
    const printed = await printFailure(openProfile('custodian', '12345'));
    expect(printed).toMatch(/^CredentialsInvalid: /);
    expect(printed).toMatchSnapshot();
  });

  test('prompts for one code at a terminal, and shows STS’s refusal with its cause', async () => {
    const type = (line: string) =>
      runInShell({ cwd: root, env: process.env }, `${process.execPath} cli/baton.ts ${line}`, {
        answer: (lastLine) =>
          lastLine.includes(`${device}:`) ? people.nextCode(device) : undefined,
      });
    // This STS serves no stack, so the command ends right after it has its session.
    const accepted = await type('status --profile custodian');
    expect(accepted.said.split(`${device}:`)).toHaveLength(2);
    expect(accepted.said).toContain('CloudFormation');

    people.users.get('robin')?.groups.clear();
    const refused = await type('status --profile custodian --verbose');
    expect(refused.code).toBe(2);
    expect(refused.said).toMatch(
      /not authorized to perform: sts:AssumeRole.*\s+next: .*add-user-to-group/,
    );
    expect(refused.said).toMatch(/add-user-to-group.*AccessDenied/s);
  });

  test('never waits for a code in a script', async () => {
    process.env['AWS_PROFILE'] = 'custodian';
    const printed = await printFailure(loadCredentials());
    expect(printed).toContain('export-credentials --profile custodian');
    expect(printed).toMatchSnapshot();
  });
});

describe('a profile for Identity Center', () => {
  const signIn = (expiresAt: string): void => {
    const cache = join(home, '.aws', 'sso', 'cache');
    mkdirSync(cache, { recursive: true });
    const file = `${createHash('sha1').update('baton').digest('hex')}.json`;
    writeFileSync(
      join(cache, file),
      JSON.stringify({
        accessToken: 'secret-token',
        expiresAt,
        clientId: 'id',
        clientSecret: 'secret',
        refreshToken: 'spent',
      }),
    );
  };
  const startPortal = async (status: number, body: object, headers = {}): Promise<void> => {
    const server = createServer((_, response) =>
      response.writeHead(status, headers).end(JSON.stringify(body)),
    );
    onTestFinished(() => closeServer(server));
    process.env['AWS_ENDPOINT_URL_SSO'] = await listen(server);
  };
  beforeEach(() => {
    writeFileSync(config, readRoleProfile('Sign in with Identity Center', 'custodian'));
  });

  test('whose session has expired is told to sign in', async () => {
    signIn('2020-01-01T00:00:00Z');
    expect(await printFailure(openProfile('custodian'))).toMatch(
      /Token is expired.*\nnext: aws sso login --profile custodian$/,
    );
  });

  test('whose permission set is not assigned is told to ask for it', async () => {
    signIn('2999-01-01T00:00:00Z');
    await startPortal(403, { message: 'No access' }, { 'x-amzn-errortype': 'ForbiddenException' });
    const printed = await printFailure(openProfile('custodian'));
    expect(printed).toMatch(/No access.*\nnext: .*baton-custodian/);
    expect(printed).not.toContain('secret-token');
  });

  test('is found by doctor, under the user’s email address', async () => {
    signIn('2999-01-01T00:00:00Z');
    const arn =
      'arn:aws:sts::123456789012:assumed-role/AWSReservedSSO_baton-custodian_0123456789abcdef/robin@example.com';
    await startPortal(200, {
      roleCredentials: { ...aws.principal(arn), sessionToken: 'local', expiration: 32e12 },
    });
    expect(
      linesWith(await check(async () => null, ['custodian']), /^ok: .*robin@example\.com/),
    ).toMatchSnapshot();
  });
});

const check = async (
  ask: () => Promise<string | null>,
  only?: Parameters<typeof checkProfiles>[1],
): Promise<string[]> => {
  const context = {
    ask,
    whoAmI: async () => administrator,
    stackReader: createHealthyStack(),
    profiles: localProfiles,
  };
  return (await checkProfiles(context, only)).map(({ state, sentence }) => `${state}: ${sentence}`);
};

describe('doctor’s check of the profiles', () => {
  test('tries each at a terminal, and skips those of other stacks and accounts', async () => {
    appendFileSync(
      config,
      '[profile prod]\nrole_arn = arn:aws:iam::123456789012:role/baton-prod-approver\n',
    );
    appendFileSync(
      config,
      '[profile far]\nrole_arn = arn:aws:iam::111111111111:role/baton-approver\n',
    );
    people.users.get('robin')?.groups.delete('baton-assume-custodian');
    const findings = await check(async () => people.nextCode(device));
    expect(findings.map((line) => line.split(':')[0])).toEqual(['ok', 'ok', 'fail']);
    expect(toStableText(findings)).toMatchSnapshot();
  });

  test.each([null, ''])('leaves a profile unchecked if the code is %j', async (typed) => {
    expect(
      linesWith(await check(async () => typed, ['approver']), /^unchecked: /),
    ).toMatchSnapshot();
  });

  test('reports a mistake in the file without a code', async () => {
    edit('source_profile = robin', 'source_profile = me');
    expect(linesWith(await check(async () => null, ['approver']), /^fail: /)).toMatchSnapshot();
  });
});

test('a terminal of a local cloud that has stopped is not sent to AWS', async () => {
  Object.assign(process.env, {
    BATON_LOCAL: home,
    AWS_PROFILE: 'robin',
    AWS_CONFIG_FILE: '/dev/null',
    AWS_SHARED_CREDENTIALS_FILE: join(home, 'removed'),
  });
  const printed = await printFailure(loadCredentials());
  expect(printed).toMatch(/\nnext: .*baton local/);
  expect(toStableText(printed)).toMatchSnapshot();
  expect(printed).not.toContain('sso');
});

test('a missing profile still falls back to the role of a container, and otherwise fails', async () => {
  process.env['AWS_PROFILE'] = 'unknown';
  expect(linesWith(await printFailure(loadCredentials()), /^CredentialsInvalid/)).toMatchSnapshot();
  const session = { AccessKeyId: 'id', SecretAccessKey: 'secret', Token: 'token' };
  const server = createServer((_, response) => {
    response.end(JSON.stringify({ ...session, Expiration: '2999-01-01T00:00:00Z' }));
  });
  onTestFinished(() => closeServer(server));
  process.env['AWS_CONTAINER_CREDENTIALS_FULL_URI'] = await listen(server);
  expect(await printFailure(loadCredentials())).toBe('no failure');
});

test('doctor prompts for codes only with --all, and a broken profile is a warning', async () => {
  people.users.get('robin')?.groups.delete('baton-assume-custodian');
  const context = {
    ask: async () => people.nextCode(device),
    whoAmI: async () => administrator,
    clock: systemClock,
    stackReader: createHealthyStack(),
    profiles: localProfiles,
  };
  const listStates = async (all: boolean) =>
    (await checkPeople(context, { all })).findings.slice(1).map(({ state }) => state);
  expect(await listStates(false)).toEqual(['unchecked', 'unchecked', 'unchecked']);
  expect(await listStates(true)).toEqual(['ok', 'ok', 'warn']);
});
