import { IAMClient } from '@aws-sdk/client-iam';
import { expect, onTestFinished, test } from 'vitest';
import { Directory } from '../../adapters/aws/directory.ts';
import { loadLocalDeployment } from '../../infra/build/artifacts.ts';
import { localIam } from '../../local/aws/iam.ts';
import { startAwsServer } from '../../local/aws/server.ts';
import { never } from '../support/deps.ts';

test.each([
  ['baton', ['baton-approver']],
  ['without-groups', []],
])('the stack %s sees every page of users through the real SDK', async (stack, unstaffedRoles) => {
  const { resolved } = loadLocalDeployment();
  const { account, partition, region } = resolved;
  const users = Array.from({ length: 45 }, (_, index) => `arn:aws:iam::${account}:user/u${index}`);
  const aws = await startAwsServer([
    localIam({ getStack: () => resolved, listPrincipals: () => users }),
  ]);
  onTestFinished(() => aws.close());
  const credentials = aws.principal(`arn:aws:iam::${account}:user/u0`);
  const client = new IAMClient({ region, endpoint: aws.endpoint, credentials });
  const found = await new Directory(client, { account, partition, stack }).read(never);
  expect(found).toMatchObject({ users, unstaffedRoles });
  expect(found.roles).toContain('baton-approver');
});
