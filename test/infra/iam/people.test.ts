import { describe, expect, test } from 'vitest';
import { findStackRole, parseSessionRole } from '../../../core/config/roles.ts';
import { getPrincipalName, isApprover } from '../../../core/safety/approval.ts';
import { makeConfig } from '../../support/core.ts';
import { evaluateAccess, type Identity } from './ask.ts';
import { call, type Call } from './denied/calls.ts';
import * as names from './denied/names.ts';
import { People, readApprovers, readBlocks, readRoleProfile, userArn } from './people.ts';
import { account, resolveStack, type Stack } from './stack.ts';

/** Follows each setup of docs/guides/people.md, and evaluates what its profiles may then do. */

const powers: Readonly<Record<string, readonly Call[]>> = {
  request: [call('execute-api:Invoke', names.requests)],
  answer: [call('execute-api:Invoke', names.answers)],
  seal: [call('kms:GenerateDataKey', names.custody, names.vaulted)],
  enrol: [
    call('kms:ReEncryptFrom', names.custody, { ...names.vaulted, ...names.sameKey }),
    call('kms:ReEncryptTo', names.custody, { ...names.sealedFor('1'), ...names.sameKey }),
    call('dynamodb:PutItem', names.table, names.item('config#hub-1')),
  ],
  'find the stack': [
    call(
      'cloudformation:DescribeStacks',
      `arn:aws:cloudformation:us-east-1:${account}:stack/baton/1`,
    ),
  ],
  decrypt: [call('kms:Decrypt', names.custody, names.vaulted)],
  'release in a later term': [
    call('kms:ReEncryptTo', names.custody, { ...names.sealedFor('2'), ...names.sameKey }),
  ],
  'start in any name': [call('states:StartExecution', names.stateMachine)],
  'answer in any name': [call('lambda:InvokeFunction', names.functionArn('answer'))],
  'write an approval': [call('dynamodb:PutItem', names.table, names.item('approval#1'))],
  'change a parameter': [
    call(
      'cloudformation:ExecuteChangeSet',
      `arn:aws:cloudformation:us-east-1:${account}:stack/baton/1`,
    ),
  ],
  'change a function': [call('lambda:UpdateFunctionConfiguration', names.functionArn('answer'))],
};

const expectedPowers: Readonly<Record<string, readonly string[]>> = {
  requester: ['request', 'find the stack'],
  approver: ['answer', 'find the stack'],
  custodian: ['seal', 'enrol', 'find the stack'],
  operator: ['request', 'answer', 'seal', 'enrol', 'find the stack'],
};

const listPowers = async (stack: Stack, who: Identity): Promise<string[]> => {
  const held: string[] = [];
  for (const [power, calls] of Object.entries(powers)) {
    const decisions = await Promise.all(calls.map((one) => evaluateAccess(stack, { who, ...one })));
    if (decisions.every(({ allowed }) => allowed)) held.push(power);
  }
  return held;
};

type Profile = Readonly<Record<string, string>>;

const readProfiles = (heading: string, roles: readonly string[]): [string, Profile][] =>
  roles
    .map((role) => readRoleProfile(heading, role))
    .join('')
    .split('[profile ')
    .slice(1)
    .map((text) => [
      text.slice(0, text.indexOf(']')),
      Object.fromEntries(
        [...text.matchAll(/^(\w+) = (.+)$/gm)].map(([, key = '', value = '']) => [key, value]),
      ),
    ]);

/** Checks how Baton itself reads the session's ARN. */
const expectRecognized = (heading: string, role: string, arn: string, person: string): void => {
  const { approvers } = makeConfig({ policy: { approvers: readApprovers(heading) } }).policy;
  expect({
    role: findStackRole(parseSessionRole(arn), 'baton'),
    person: getPrincipalName(arn),
    approves: isApprover(approvers, arn),
  }).toEqual({ role, person, approves: role === 'approver' || role === 'operator' });
};

const assume = (people: People, caller: string, profile: Profile): Promise<void> => {
  const serial = profile['mfa_serial'];
  return people.authorize({
    caller: { arn: caller },
    target: '2011-06-15',
    action: 'AssumeRole',
    input: {
      RoleArn: profile['role_arn'],
      RoleSessionName: profile['role_session_name'],
      ...(serial && { SerialNumber: serial, TokenCode: people.nextCode(serial) }),
    },
  });
};

const alone = { SingleOperator: 'true' };
const threeRoles = ['requester', 'approver', 'custodian'];

describe.each([
  ['Two people with IAM users', {}, threeRoles],
  ['Alone with an IAM user', alone, ['operator']],
])('%s', (heading, parameters, roles) => {
  const stack = resolveStack(parameters);
  const people = new People(stack);
  for (const user of ['robin', 'alex', 'mallory']) people.createUser(user);
  people.run(readBlocks(heading, 'sh').join(''));
  const profiles = readProfiles('Scripts and profiles', roles);

  test.each(profiles)(
    'profile %s is assumed, and has only its own powers',
    async (name, profile) => {
      await assume(people, userArn('robin'), profile);
      const [role = ''] =
        Object.entries(stack.roleArn).find(([, arn]) => arn === profile['role_arn']) ?? [];
      expect(await listPowers(stack, { role, session: 'robin' })).toEqual(expectedPowers[name]);
      expectRecognized(
        heading,
        name,
        `arn:aws:sts::${account}:assumed-role/baton-${name}/robin`,
        'robin',
      );
    },
  );

  test.each<[string, string, Profile]>([
    ['without MFA', userArn('robin'), { mfa_serial: '' }],
    ['under another session name', userArn('robin'), { role_session_name: 'alex' }],
    [
      'to a user in no group',
      userArn('mallory'),
      { role_session_name: 'mallory', mfa_serial: `arn:aws:iam::${account}:mfa/mallory` },
    ],
    [
      'to an administrator’s role',
      `arn:aws:sts::${account}:assumed-role/administrator/robin`,
      { mfa_serial: '' },
    ],
  ])('every role is refused %s', async (_, caller, change) => {
    for (const [, profile] of profiles) {
      await expect(assume(people, caller, { ...profile, ...change })).rejects.toThrow(
        'not authorized to perform: sts:AssumeRole',
      );
    }
  });
});

const prepareIdentityCenter = (stack: Stack, heading: string): People => {
  const people = new People(stack);
  people.run(
    [...readBlocks('Prepare Identity Center', 'sh'), ...readBlocks(heading, 'sh')].join(''),
  );
  return people;
};

describe.each([
  ['Two people with Identity Center', {}, threeRoles],
  ['Alone with Identity Center', alone, ['operator']],
])('%s', (heading, parameters, roles) => {
  const stack = resolveStack({ ...parameters, CreateHumanRoles: 'false' });
  const people = prepareIdentityCenter(stack, heading);
  const profiles = readProfiles('Sign in with Identity Center', roles);
  const person = 'robin@example.com';

  test('the stack has no group', () => {
    expect(Object.keys(stack.resolved.resources).filter((id) => /^\w+Group$/.test(id))).toEqual([]);
  });

  test.each(profiles)(
    'profile %s has only its own powers, under either role path',
    async (name, profile) => {
      const permissionSet = profile['sso_role_name'] ?? '';
      for (const region of ['eu-central-1', 'us-east-1']) {
        expect(await listPowers(stack, people.signIn(person, permissionSet, region))).toEqual(
          expectedPowers[name],
        );
      }
      const role = `AWSReservedSSO_${permissionSet}_0123456789abcdef`;
      expectRecognized(
        heading,
        name,
        `arn:aws:sts::${account}:assumed-role/${role}/${person}`,
        person,
      );
    },
  );
});

describe('without SingleOperator', () => {
  const stack = resolveStack();

  test('the operator’s permission set can neither request, answer nor use the key', async () => {
    const people = prepareIdentityCenter(stack, 'Alone with Identity Center');
    const session = people.signIn('robin@example.com', 'baton-operator');
    expect(await listPowers(stack, session)).toEqual(['find the stack']);
  });

  test('the stack has no operator’s role or group', () => {
    expect(Object.keys(stack.resolved.resources).filter((id) => id.startsWith('Operator'))).toEqual(
      [],
    );
  });
});

test.each(['Requester', 'Approver', 'Custodian'])(
  'SingleOperator gives %sRole no further power',
  async (name) => {
    expect(await listPowers(resolveStack(alone), names.role(name))).toEqual(
      expectedPowers[name.toLowerCase()],
    );
  },
);

test('the deployer can neither change the operator’s role nor join its group', async () => {
  const stack = resolveStack({ ...alone, PermissionsBoundaryArn: names.boundary });
  const role = names.roleArn('baton-operator');
  for (const attempt of [
    call('iam:UpdateAssumeRolePolicy', role),
    call('iam:PutRolePolicy', role, { 'iam:PermissionsBoundary': names.boundary }),
    call('iam:AddUserToGroup', `arn:aws:iam::${account}:group/baton-assume-operator`),
  ]) {
    expect((await evaluateAccess(stack, { who: names.role('Deployer'), ...attempt })).allowed).toBe(
      false,
    );
  }
});
