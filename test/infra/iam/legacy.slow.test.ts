import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadTemplate, resolveTemplate } from '../../../local/template/index.ts';
import { releasedTree } from '../../released/tree.ts';
import type { Call } from '../../safety/sim/cloud/clients.ts';
import { tableName } from '../../safety/sim/node/guard-run.ts';
import { evaluateAccess, type AccessRequest, type Identity } from './ask.ts';
import { denied } from './denied/index.ts';
import { toAccessRequest } from './denied/names.ts';
import { toAccessRequests } from './requests.ts';
import { account, toArray, collectPolicies, region, resolveStack, type Stack } from './stack.ts';

/**
 * With LegacyRequesterRights, the first release's command line keeps working during a migration.
 */

const tree = releasedTree('37763fa');
const plain = resolveStack();
const legacy = () =>
  resolveStack({
    LegacyRequesterRights: 'true',
    SlackEnabled: 'true',
    RelayEnabled: 'true',
    DrillsEnabled: 'true',
  });

type OldClass = new (
  options: object,
) => Record<'start' | 'begin' | 'send' | 'acknowledge', (input: object) => Promise<unknown>>;

/** The requests that the first release sends for `baton failover` and `baton alert-test`. */
const recordOldCalls = async () => {
  const calls: Call[] = [];
  const client = (service: Call['service']) => ({
    send: async (command: { input: Call['input'] }) => {
      const action = command.constructor.name.replace(/Command$/, '');
      calls.push({ actor: 'requester', arn: '', service, action, input: command.input });
      return {};
    },
  });
  const load = async <Name extends string>(file: string) =>
    (await import(join(tree, 'aws', `${file}.ts`))) as Record<Name, OldClass>;
  const { Workflow } = await load<'Workflow'>('workflow');
  const { AlertTests } = await load<'AlertTests'>('alert-test');
  const { Notify } = await load<'Notify'>('notify');
  const stateMachine = plain.resolved.ref('FailoverStateMachine');
  await new Workflow({ client: client('sfn'), stateMachine }).start({ name: 'a', input: {} });
  const alertTests = new AlertTests({ client: client('dynamo'), table: tableName });
  await alertTests.begin({ id: 'a', code: 'b', sentAtMs: 1, by: 'robin' });
  await new Notify({ client: client('sns'), topic: '' }).send({ subject: 'a', message: 'b' });
  await alertTests.acknowledge({ code: 'b', atMs: 2, by: 'robin' });
  return calls;
};

const deniedActions = async (stack: Stack, requests: AccessRequest[]): Promise<string[]> => {
  const actions = [];
  for (const question of requests) {
    if (!(await evaluateAccess(stack, question)).allowed) actions.push(question.action);
  }
  return actions;
};

const requesters: Identity[] = [
  { role: 'RequesterRole' },
  { policy: 'RequesterPolicy', name: 'AWSReservedSSO_baton-requester_0123456789abcdef' },
];

test.each(requesters)('%j may make the old calls only with the parameter', async (who) => {
  const requests = (await recordOldCalls()).flatMap((call) => toAccessRequests(plain, who, call));
  expect(await deniedActions(plain, requests)).toEqual([
    'states:StartExecution',
    'dynamodb:UpdateItem',
    'sns:Publish',
  ]);
  expect(await deniedActions(legacy(), requests)).toEqual([]);
});

test.each(['RequesterPolicy', 'ApproverPolicy', 'CustodianPolicy', 'DoctorPolicy'])(
  '%s then allows every action and item that it allowed in the first release',
  (policy) => {
    const target = { region, account, stack: 'baton', parameters: {} };
    const old = collectPolicies(resolveTemplate(loadTemplate(join(tree, 'template.yaml')), target));
    const rights = (stack: Stack): string[] =>
      (stack.identity[policy] ?? [])
        .flatMap(({ statements }) => statements.filter(({ Effect }) => Effect === 'Allow'))
        .flatMap(({ Action, Resource, Condition }) => {
          const keys = Condition?.['ForAllValues:StringLike']?.['dynamodb:LeadingKeys'] ?? '';
          return toArray(Action).flatMap((action) =>
            toArray(Resource).flatMap((arn) =>
              toArray(keys).map((key) => `${action} ${arn} ${key}`),
            ),
          );
        });
    expect(rights(old).length).toBeGreaterThan(5);
    const now = rights(legacy());
    expect(rights(old).filter((right) => !now.includes(right))).toEqual([]);
  },
);

test('the parameter opens the topic to other publishers, as its description warns, and changes nothing else', async () => {
  const opened = [];
  const affected = denied.filter(
    ({ who, action }) => /Requester/.test(JSON.stringify(who)) || action === 'sns:Publish',
  );
  for (const call of affected.filter((denied) => denied.in === undefined)) {
    if ((await evaluateAccess(legacy(), toAccessRequest(call))).allowed) opened.push(call.why);
  }
  expect(opened).toEqual(['an administrator closes a page']);
});
