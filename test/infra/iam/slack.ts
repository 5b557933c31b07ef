import { Approvals } from '../../../adapters/aws/stores/approvals.ts';
import { LeaseStore } from '../../../adapters/aws/stores/lease.ts';
import { Notify } from '../../../adapters/aws/messaging/notify.ts';
import { Outbox } from '../../../adapters/aws/stores/outbox.ts';
import { createRecords } from '../../../adapters/aws/stores/records.ts';
import { Slack } from '../../../adapters/aws/messaging/slack.ts';
import { SlackParameter } from '../../../adapters/aws/secrets/slack-settings.ts';
import { SlackThreads } from '../../../adapters/aws/stores/slack-threads.ts';
import { DecisionSender, TaskCanceller } from '../../../adapters/aws/workflow/task-tokens.ts';
import { Workflow } from '../../../adapters/aws/workflow/workflow.ts';
import { chains } from '../../../chains/queries/index.ts';
import { hashJson } from '../../../core/canonical.ts';
import type { Plan } from '../../../core/failover/plan.ts';
import { announce as contract } from '../../../functions/contract.ts';
import { requestApproval } from '../../../functions/failover/request-approval.ts';
import { announce } from '../../../functions/operators/announce.ts';
import { parseEvent, slack } from '../../../functions/operators/slack.ts';
import { randomHex, systemClock } from '../../../adapters/os/clock.ts';
import type { OnCall, Services } from '../../safety/sim/cloud/clients.ts';
import { validator } from '../../safety/sim/enrolment.ts';
import { tableName } from '../../safety/sim/node/guard-run.ts';
import { stateMachine, topic } from '../../safety/sim/cloud/lambda.ts';
import { getScenario } from '../../safety/sim/scenarios.ts';
import { World } from '../../safety/sim/world.ts';
import { amber, birch, robin, run, t } from '../../support/core.ts';
import { noMetrics } from '../../support/aws/fake-metrics.ts';
import {
  botToken,
  channel,
  makeSlackEvent,
  toFormBody,
  makeClickPayload,
  signingSecret,
  FakeSlack,
  team,
} from '../../support/alerts/slack.ts';
import { clientsOfFunction } from './operators.ts';

/** Requests and gives an approval in Slack, against the simulated services and a fake Slack. */

const parameter = '/baton/slack';
const settings = JSON.stringify({ signingSecrets: [signingSecret], botToken, team, channel });
const never = new AbortController().signal;

const buildServices = (world: World): Services => ({
  ...world.services,
  ssm: (action, input) => {
    if (action === 'GetParameter' && input['Name'] === parameter) {
      return { Parameter: { Name: parameter, Value: settings } };
    }
    throw new Error(`Slack needs no ${action}`);
  },
  sfn: (action) =>
    action === 'DescribeExecution'
      ? { status: 'SUCCEEDED' }
      : action === 'ListExecutions'
        ? { executions: [{ name: plan.execution }] }
        : {},
  sns: () => ({}),
});

const buildDependencies = (
  world: World,
  onCall: OnCall,
  name: 'Slack' | 'RequestApproval' | 'Announce',
  api: string,
) => {
  const clients = clientsOfFunction(name, buildServices(world), onCall);
  const table = { client: clients.dynamo, table: tableName };
  const slackSettings = new SlackParameter({
    client: clients.ssm,
    name: parameter,
    clock: systemClock,
  });
  return {
    clock: systemClock,
    chains,
    metrics: noMetrics,
    approvals: new Approvals(table),
    singleOperator: false,
    records: createRecords(table),
    decisionSender: new DecisionSender(clients.sfn),
    taskCanceller: new TaskCanceller(clients.sfn),
    lease: new LeaseStore(table),
    notify: new Notify({ client: clients.sns, topic }),
    slackSettings,
    slack: new Slack({ settings: slackSettings, clock: systemClock, api }),
    outbox: new Outbox(table),
    slackThreads: new SlackThreads({ table, randomHex }),
    stateMachine,
    workflow: new Workflow({ client: clients.sfn, stateMachine }),
  };
};

const alex = 'slack/T0BATON/U0ALEX/alex';
const plan: Plan = {
  validator,
  kind: 'failover',
  execution: run('hub-1.t1.e'),
  cause: { kind: 'operator', by: robin, reason: 'Upgrade.' },
  term: t(1),
  phase: 'HELD',
  holder: amber,
  candidate: birch,
  accepts: ['stopped'],
  approval: { required: true, quorum: 1, approvers: [alex] },
  config: 'c'.repeat(64),
};

/** @throws Error unless the message was posted and the button press was counted. */
export const recordSlackCalls = async (onCall: OnCall): Promise<void> => {
  const world = new World({ seed: 1, scenario: getScenario('switchover') });
  const fakeSlack = new FakeSlack();
  await fakeSlack.start();
  const api = `${fakeSlack.url}/api`;
  const planHash = hashJson(plan);
  const request = {
    purpose: 'approval',
    plan,
    planHash,
    seconds: 900,
    token: 'task-token',
  } as const;
  const { approvalId } = await requestApproval(
    request,
    buildDependencies(world, onCall, 'RequestApproval', api),
    never,
    () => 10_000,
  );
  const [action] = makeClickPayload()['actions'] as [Record<string, unknown>];
  const ts = [...fakeSlack.messages.keys()][0];
  const body = toFormBody(
    makeClickPayload({
      actions: [{ ...action, value: `${approvalId}.${planHash}` }],
      container: { type: 'message', message_ts: ts, channel_id: channel },
    }),
  );
  const parts = buildDependencies(world, onCall, 'Slack', api);
  await slack(parseEvent(makeSlackEvent(body, systemClock.epochMs())), parts, never, () => 10_000);
  const readShown = (): string => JSON.stringify([...fakeSlack.messages.values()]);
  const announcing = buildDependencies(world, onCall, 'Announce', api);
  const announceEvent = async (event: unknown) =>
    announce(contract.input.parse(event), announcing, never, () => 45_000);
  await announceEvent({ refresh: true });
  const problem = {
    kind: { Type: 'String', Value: 'trouble' },
    validator: { Type: 'String', Value: validator },
  };
  await announceEvent({
    Records: [
      { Sns: { MessageId: 'm-1', Subject: 'S', Message: 'M', MessageAttributes: problem } },
    ],
  });
  const beforeEnd = readShown();
  const ended = {
    name: plan.execution,
    status: 'SUCCEEDED',
    stopDate: 1,
    input: JSON.stringify({ validator }),
  };
  await announceEvent({
    source: 'aws.states',
    'detail-type': 'Step Functions Execution Status Change',
    detail: ended,
  });
  const shown = readShown();
  await fakeSlack.close();
  const record = await parts.approvals.read(approvalId);
  if (record?.state !== 'approved' || shown.includes('baton_approve')) {
    throw new Error('Slack approved nothing');
  }
  const { messages, said } = await announcing.slackThreads.read(plan.execution);
  if (messages[0]?.ts !== ts || said.length !== 1 || shown === beforeEnd) {
    throw new Error('Announce posted nothing');
  }
};
