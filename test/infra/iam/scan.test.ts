import { expect, test } from 'vitest';
import { tableName } from '../../safety/sim/node/guard-run.ts';
import { evaluateAccess } from './ask.ts';
import { toAccessRequests } from './requests.ts';
import { resolveStack } from './stack.ts';

const stack = resolveStack();
const namesOnly = {
  Select: 'SPECIFIC_ATTRIBUTES',
  ProjectionExpression: '#pk',
  FilterExpression: 'begins_with(#pk, :prefix)',
  ExpressionAttributeNames: { '#pk': 'pk', '#token': 'token' },
};

test.each([
  ['CustodianRole', 'for item names', namesOnly, true],
  ['CustodianRole', 'for whole items', {}, false],
  ['CustodianRole', 'for tokens', { ...namesOnly, ProjectionExpression: '#pk, #token' }, false],
  ['CustodianRole', 'by token', { ...namesOnly, FilterExpression: '#token > :guess' }, false],
  ['RequesterRole', 'for item names', namesOnly, false],
  ['ApproverRole', 'for item names', namesOnly, false],
  ['DeployerRole', 'for item names', namesOnly, false],
])('%s scans %s', async (role, _, input, allowed) => {
  const questions = toAccessRequests(
    stack,
    { role },
    {
      actor: role,
      arn: role,
      service: 'dynamo',
      action: 'Scan',
      input: { TableName: tableName, ...input },
    },
  );
  const verdicts = await Promise.all(questions.map((question) => evaluateAccess(stack, question)));
  expect(verdicts.every((verdict) => verdict.allowed)).toBe(allowed);
});
