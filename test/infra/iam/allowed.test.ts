import { beforeAll, describe, expect, test } from 'vitest';
import { itemKeys } from '../../../adapters/aws/stores/items.ts';
import { nodeReport } from '../../../core/safety/report.ts';
import { tableClaim } from '../../../core/safety/table-identity.ts';
import { evaluateAccess } from './ask.ts';
import { attributes, custody, guardItem, node, stacks, table, vaulted } from './denied/names.ts';
import { listPermissions, findUnusedPermissions } from './permissions.ts';
import { record, stacksForCalls, type EvaluatedRequest, type Recorder } from './record.ts';
import { unseen } from './unseen.ts';

/** Every call that Baton makes is allowed, and nothing is allowed that no call needs. */

let recorder: Recorder;
let evaluated: readonly EvaluatedRequest[] = [];

beforeAll(async () => {
  recorder = await record(Number(process.env['IAM_SEEDS'] ?? 4));
  evaluated = await recorder.answers();
});

const describeCall = ({ who, question }: EvaluatedRequest): string =>
  [
    who,
    question.action,
    ...[question.context?.['dynamodb:LeadingKeys'] ?? []].flat().map((key) => key.split('#')[0]),
  ].join(' ');

describe('every recorded call', () => {
  test('is allowed', () => {
    expect(evaluated.filter(({ allowed }) => !allowed)).toEqual([]);
    expect(evaluated.length).toBeGreaterThan(250);
  });
  test.each([
    ['an attestation', 'RequestApproval dynamodb:PutItem approval'],
    ['an attestation as proof', 'Fence dynamodb:GetItem approval'],
    ['power that is cut', 'Fence ec2:StopInstances'],
    ['a command to a node', 'Fence ssm:SendCommand'],
    ['a proof', 'Fence dynamodb:UpdateItem lease'],
    ['a release', 'ReleaseKey kms:CreateGrant'],
    ['a reinstatement', 'Reinstate dynamodb:UpdateItem lease'],
    ['a grant to the active itself', 'Reinstate kms:CreateGrant'],
    ['a standby again', 'Rejoin ssm:SendCommand'],
    ['an answer', 'Answer states:SendTaskSuccess'],
    ['a press in Slack', 'Slack states:SendTaskSuccess'],
    ['the secrets of Slack', 'Slack ssm:GetParameter'],
    ['a message to Slack', 'RequestApproval ssm:GetParameter'],
    ['the secrets of the relay', 'Relay ssm:GetParameter'],
    ['which destination accepted an alert', 'Relay dynamodb:PutItem relay'],
    ['what became of a test', 'Relay dynamodb:UpdateItem alert-test'],
    ['a test by schedule', 'AlertTest sns:Publish'],
    ['where that message is', 'RequestApproval dynamodb:PutItem slack'],
    ['a notice of an answer', 'Answer sns:Publish'],
    ['a notice of a press', 'Slack sns:Publish'],
    ['the record of what was posted', 'Announce dynamodb:PutItem slack'],
    ['what runs', 'Announce states:ListExecutions'],
    ['how it ended', 'Announce states:GetExecutionHistory'],
    ['a page of the console', 'Console dynamodb:GetItem approval'],
    ['a failover on a page', 'Console states:GetExecutionHistory'],
    ['a verdict', 'Watch states:StartExecution'],
    ['a message of the watch', 'Watch sns:Publish'],
    ["a node's report", 'node dynamodb:PutItem node'],
    ['a pause', 'requester dynamodb:PutItem pause'],
    ['a request', 'requester execute-api:Invoke'],
    ['a failover by hand', 'TakeRequest states:StartExecution'],
    ['a read by an approver', 'approver dynamodb:GetItem lease'],
    ['a key that is sealed', 'custodian kms:GenerateDataKey'],
    ['an enrolment', 'custodian dynamodb:UpdateItem lease'],
  ])('includes %s', (_, call) => {
    expect(evaluated.map(describeCall)).toContain(call);
  });
  test('is also allowed for a custodian from IAM Identity Center', async () => {
    const who = {
      admin:
        'aws-reserved/sso.amazonaws.com/eu-west-1/AWSReservedSSO_baton-custodian_0123456789abcdef',
    };
    const sealing = { who, action: 'kms:GenerateDataKey', resource: custody, context: vaulted };
    expect((await evaluateAccess(stacks.home, sealing)).allowed).toBe(true);
  });
  test.each([
    ['i-0a11ce0000000001', true],
    ['i-0b17c40000000002', false],
  ])('amber names the client and key files of %s: %s', async (id, allowed) => {
    for (const key of [itemKeys.client('hub-1', id), itemKeys.keyFiles('hub-1', id)]) {
      const context = attributes(key, 'client');
      const write = { who: node(), action: 'dynamodb:PutItem', resource: table, context };
      expect((await evaluateAccess(stacks.home, write)).allowed).toBe(allowed);
    }
  });
  test('a node can decrypt only through the grant for its own term', async () => {
    const decrypts = await recorder.decrypts();
    expect(decrypts.length).toBeGreaterThanOrEqual(2);
    expect(decrypts.filter(({ granted, allowed }) => !granted || allowed)).toEqual([]);
  });
});

describe('every permission', () => {
  const { home, away } = stacksForCalls();
  const listed = (item: string): string | undefined =>
    Object.keys(unseen).find((begin) => item.startsWith(begin));
  test('is used, or is listed with the reason why no run uses it', () => {
    expect(
      findUnusedPermissions(home, evaluated).filter(
        (permission) => listed(permission) === undefined,
      ),
    ).toEqual([]);
    expect(
      findUnusedPermissions(away, evaluated).filter(
        (permission) => listed(permission) === undefined,
      ),
    ).toEqual([]);
    expect(listPermissions(home).length).toBeGreaterThan(500);
  });
  test('is not listed as unused if it is used', () => {
    const found = new Set(findUnusedPermissions(home, evaluated).map(listed));
    expect(Object.keys(unseen).filter((begin) => !found.has(begin))).toEqual([]);
  });
  test("to write a node's items covers exactly the fields of its report, table and client items, and the key", () => {
    expect([...guardItem].sort()).toEqual(
      ['pk', 'client', ...Object.keys(nodeReport.shape), ...Object.keys(tableClaim.shape)].sort(),
    );
  });
});
