import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import { itemKeys, putItem } from '../../../adapters/aws/stores/items.ts';
import { root } from '../../../adapters/os/installation.ts';
import { createOutput } from '../../../cli/io/output.ts';
import { connect } from '../../../cli/operations/connect.ts';
import { releaseKey } from '../../../cli/operations/context.ts';
import { cloudContext } from '../../../cli/operations/sandbox/context.ts';
import { buildStack } from '../../../infra/build/build-stack.ts';
import { nodePrincipal } from '../../../local/cloud.ts';
import { account, region } from '../../../local/deployment.ts';
import { userArn } from '../../infra/iam/people.ts';
import { amber, hubKey, makeApproval, makeConfig, t, v, yaml } from '../../support/core.ts';
import { tempDirForFile, tempDirForTest } from '../../support/temp-dir.ts';
import { deployAccount } from '../self-test/deployed-account.ts';
import type { SignIn } from './profiles.ts';
import { runInShell } from './terminal.ts';

/** IAM users without profiles run real commands, with IAM, trust and key policies enforced. */

const ejected = tempDirForFile('baton-ejected-');
beforeAll(() => buildStack(ejected));

const output = createOutput({ json: true, verbose: false });
const administrator = `arn:aws:sts::${account}:assumed-role/administrator/dana`;
const sessionArn = (role: string, name: string): string =>
  `arn:aws:sts::${account}:assumed-role/baton-${role}/${name}`;
const seal = 'seal hub-1 --key-file key.json --file validators.yaml --replace';

const setUp = async () => {
  const aws = await deployAccount(ejected);
  const cwd = tempDirForTest('baton-access-');
  writeFileSync(join(cwd, 'key.json'), hubKey.file, { mode: 0o600 });
  writeFileSync(join(cwd, 'validators.yaml'), stringify(yaml()));
  const baton = async (user: SignIn, line: string, { atTerminal = true } = {}) => {
    let codes = 0;
    const answer = (prompt: string): string | undefined => {
      const code = user.answer(prompt);
      if (code !== undefined) codes += 1;
      return code;
    };
    const env = { PATH: process.env['PATH'], ...aws.env, HOME: cwd, ...user.env };
    const command = `${process.execPath} ${join(root, 'cli/baton.ts')} ${line}`;
    const result = await runInShell({ cwd, env }, command, atTerminal ? { answer } : {});
    return { ...result, codes };
  };
  /** Signs this process in with a session that carries MFA. */
  const useSession = (user: SignIn, name: string): void => {
    const before = { ...process.env };
    for (const variable of Object.keys(before)) {
      if (/^(AWS|BATON)_/.test(variable)) delete process.env[variable];
    }
    Object.assign(process.env, aws.env, user.env, {
      AWS_ACCESS_KEY_ID: aws.cloud.credentials(userArn(name), { hasMfa: true }).accessKeyId,
      AWS_SECRET_ACCESS_KEY: 'local',
      AWS_SESSION_TOKEN: 'local',
    });
    onTestFinished(() => {
      for (const variable of Object.keys(process.env)) delete process.env[variable];
      Object.assign(process.env, before);
    });
  };
  return {
    aws,
    baton,
    useSession,
    stored: cloudContext(aws.cloud, administrator, output),
    robin: aws.signInAs('robin', { administrator: true }),
    alex: aws.signInAs('alex'),
  };
};

test('an administrator types a code only to seal, and to approve', async () => {
  const { baton, robin, alex, stored } = await setUp();
  for (const line of ['apply validators.yaml --prepare --yes', 'status', 'breaker']) {
    expect(await baton(robin, line)).toMatchObject({ code: 0, codes: 0 });
  }
  expect(await baton(robin, seal, { atTerminal: false })).toMatchObject({ code: 2 });
  expect(await baton(robin, seal)).toMatchObject({ code: 0, codes: 1 });

  await stored.records.writeConfig(makeConfig());
  const pending = makeApproval({
    requester: sessionArn('requester', 'alex'),
    approvers: ['role/baton-approver'],
    quorum: 2,
    expiresAtMs: Date.now() + 3_600_000,
  });
  await putItem(stored.table, itemKeys.approval(pending.id), { ...pending }, null);
  await putItem(stored.table, itemKeys.approvals(v), { open: pending.id }, null);
  const approve = `approve hub-1 --plan ${pending.planHash.slice(0, 12)}`;
  expect(await baton(robin, approve, { atTerminal: false })).toMatchObject({ code: 4, codes: 0 });
  // The requester is refused, even in the approver's role.
  expect(await baton(alex, approve)).toMatchObject({ code: 4, codes: 1 });
  expect(await baton(robin, approve)).toMatchObject({ code: 0, codes: 1 });
  expect((await stored.approvals.waiting(v))?.decisions).toMatchObject([
    { by: sessionArn('approver', 'robin') },
  ]);
});

test('a user who may not even read the stack types one code for each command', async () => {
  const { aws, baton, alex, stored } = await setUp();
  for (const line of ['status', seal, 'pause --all --reason Upgrade']) {
    expect(await baton(alex, line)).toMatchObject({ code: 0, codes: 1 });
  }
  expect(await stored.records.vaults.read(v)).toBeTruthy();

  const { table, custodyKey, stateMachineArn } = aws.cloud.deployment;
  const variables = {
    BATON_TABLE: table,
    BATON_KMS_KEY: custodyKey,
    BATON_STATE_MACHINE: stateMachineArn,
  };
  const withVariables = { ...alex, env: { ...alex.env, ...variables } };
  expect(await baton(withVariables, 'resume --all')).toMatchObject({ code: 0, codes: 1 });

  aws.people.users.get('alex')?.groups.delete('baton-assume-requester');
  expect(await baton(alex, 'status')).toMatchObject({ code: 0, codes: 1 });
  expect(await baton(alex, 'pause --all --reason Upgrade')).toMatchObject({
    code: 2,
    said: expect.stringContaining('--user-name alex --group-name baton-assume-requester') as string,
  });
});

test('asRole follows SingleOperator, and leaves the original context alone', async () => {
  const { aws, robin, useSession } = await setUp();
  useSession(robin, 'robin');
  const context = await connect(output, { json: true, verbose: false });
  const custodian = await context.asRole('custodian');
  expect(await custodian.whoAmI()).toBe(sessionArn('custodian', 'robin'));
  expect(await custodian.asRole('custodian')).toBe(custodian);
  expect(await (await custodian.asRole('requester')).whoAmI()).toBe(
    sessionArn('requester', 'robin'),
  );

  await aws.cloudFormation.handle(
    'UpdateStack',
    {
      StackName: 'baton',
      'Capabilities.member.1': 'CAPABILITY_NAMED_IAM',
      'Parameters.member.1.ParameterKey': 'SingleOperator',
      'Parameters.member.1.ParameterValue': 'true',
    },
    { arn: administrator, region },
  );
  const operator = await context.asRole('custodian');
  expect(await operator.whoAmI()).toBe(sessionArn('operator', 'robin'));
  const secret = { validator: v, plaintext: Buffer.from('secret') };
  await operator.keys.seal(secret);
  await expect(context.keys.seal(secret)).rejects.toThrow();
  expect(await context.whoAmI()).toBe(userArn('robin'));
});

test('an administrator who enrols a validator releases its key as custodian', async () => {
  const { robin, useSession } = await setUp();
  useSession(robin, 'robin');
  const context = await connect(output, { json: true, verbose: false }, { role: 'custodian' });
  const { keys } = await context.asRole('custodian');
  const vault = await keys.seal({ validator: v, plaintext: Buffer.from('secret') });
  const config = makeConfig();
  const node = { ...config.nodes[0]!, principal: nodePrincipal(amber) };
  const release = { config, vault, node, term: t(1) };
  expect(await releaseKey(context, release)).toMatchObject({ node: amber, term: 1 });
  expect(await context.whoAmI()).toBe(userArn('robin'));
});
