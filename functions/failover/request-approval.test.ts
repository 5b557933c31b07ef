import { describe, expect, test } from 'vitest';
import type { z } from 'zod';
import { hashJson } from '../../core/canonical.ts';
import type { Plan } from '../../core/failover/plan.ts';
import { parseAttestedNode } from '../../core/compat/legacy-text.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import { listSlackTexts } from '../../test/support/alerts/announce-fixtures.ts';
import { amber, birch, robin, run, t, v } from '../../test/support/core.ts';
import { never, FakeWorld } from '../../test/support/deps.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { requestApproval as contract } from './contract.ts';
import { buildExecutionUrl } from '../operators/slack-update.ts';
import { requestApproval } from './request-approval.ts';

const plan: Plan = {
  validator: v,
  kind: 'failover',
  execution: run('hub-1.t1.e'),
  cause: { kind: 'operator', by: robin, reason: 'Its disk <died>.' },
  term: t(1),
  phase: 'HELD',
  holder: amber,
  candidate: birch,
  accepts: ['stopped', 'powered-off'],
  approval: { required: true, quorum: 1, approvers: ['slack/T0BATON/U0ALEX/alex'] },
  config: 'c'.repeat(64),
};
const planHash = hashJson(plan);
const token = 'task-token-7f3a';
type Input = z.output<typeof contract.input>;
const approval: Input = { purpose: 'approval', plan, planHash, seconds: 900, token };
const attestation: Input = {
  purpose: 'attestation',
  plan,
  planHash,
  term: t(2),
  node: amber,
  seconds: 900,
  token,
};
const request = async (world: FakeWorld, input: Input = approval) => {
  const { approvalId, sentence } = await requestApproval(input, world.deps(), never, () => 10_000);
  return { approvalId, sentence, record: world.approvals.get(approvalId) };
};
const withSlack = (): FakeWorld => {
  const world = new FakeWorld();
  world.slack.up = true;
  return world;
};

describe('an approval request is posted to Slack', () => {
  test('with buttons and without the task token, and its location is stored', async () => {
    const world = withSlack();
    const { approvalId, record, sentence } = await request(world);
    expect(sentence).toEqual(wording(900));
    expect(world.notices).toEqual([wording('hub-1')]);
    const [message] = world.slack.posted;
    const shown = JSON.stringify(message);
    expect(message?.text).toEqual(wording('hub-1'));
    expect(listSlackTexts(message)).toEqual(
      wording('robin', 'Its disk &lt;died&gt;.', 'amber', 'birch', 'stopped', 'powered-off'),
    );
    expect(shown.split(`"${approvalId}.${planHash}"`).length).toBe(3);
    expect(shown).not.toContain(token);
    expect(record).toMatchObject({
      state: 'pending',
      version: 1,
      token,
      accepts: ['stopped', 'powered-off'],
    });
    expect(await world.stores.slackThreads.read('hub-1.t1.e')).toEqual({
      messages: [
        { channel: 'C0BATON', ts: '1700000000.000100', approval: approvalId, closed: false },
      ],
      said: [],
    });
    expect(shown).toContain(
      '<https://us-east-1.console.aws.amazon.com/states/home?region=us-east-1#/v2/executions/details/' +
        'arn:aws:states:us-east-1:123456789012:execution:baton-failover:hub-1.t1.e|hub-1.t1.e>',
    );
  });
  test("with the node's name in the text, and with a baseline probe of the chain", async () => {
    const world = new FakeWorld();
    const { record } = await request(world, attestation);
    expect(parseAttestedNode(record as ApprovalRecord)).toEqual(['amber', amber]);
    expect(
      Object.keys((await world.stores.approvals.readBaselines(record?.id ?? '')) ?? {}),
    ).toEqual(['east', 'west']);
  });
  test('without a one-click approve button if it is an attestation', async () => {
    const world = withSlack();
    const { record } = await request(world, attestation);
    expect(world.slack.posted[0]?.text).toEqual(wording('hub-1'));
    const shown = JSON.stringify(world.slack.posted);
    expect([
      shown.includes('baton_approve'),
      shown.includes('baton_attest'),
      shown.includes('baton_deny'),
    ]).toEqual([false, true, true]);
    expect(record).toMatchObject({ purpose: 'attestation', term: 2, node: amber });
  });
});

describe('an approval request is stored and announced', () => {
  test('when Slack rejects it', async () => {
    const world = new FakeWorld();
    const { record } = await request(world);
    expect([record?.version, world.notices.length]).toEqual([1, 1]);
    expect((await world.stores.slackThreads.read(plan.execution)).messages).toEqual([]);
  });
  test("when the message's location cannot be stored", async () => {
    const world = withSlack();
    world.down.add('threads');
    const { record } = await request(world);
    expect([record?.version, world.slack.posted.length]).toEqual([1, 1]);
  });
  test.each([true, false])('when the topic rejects it and Slack is up: %s', async (up) => {
    const world = withSlack();
    world.slack.up = up;
    world.down.add('sns');
    const { sentence } = await world.clock.run(request(world));
    expect(sentence).toEqual(wording(900));
  });
  test('but not when there is no approver', async () => {
    const world = withSlack();
    const nobody = {
      ...approval,
      plan: { ...plan, approval: { ...plan.approval, approvers: [] } },
    };
    await expect(request(world, nobody)).rejects.toMatchObject({
      code: 'ApproverNotAllowed',
      field: 'policy.approvers',
    });
    expect([world.approvals.entries().length, world.slack.posted, world.notices]).toEqual([
      0,
      [],
      [],
    ]);
  });
});

test.each([
  [
    'aws',
    'eu-central-1',
    'https://eu-central-1.console.aws.amazon.com/states/home?region=eu-central-1#',
  ],
  [
    'aws-cn',
    'cn-north-1',
    'https://cn-north-1.console.amazonaws.cn/states/home?region=cn-north-1#',
  ],
  [
    'aws-us-gov',
    'us-gov-west-1',
    'https://us-gov-west-1.console.amazonaws-us-gov.com/states/home?region=us-gov-west-1#',
  ],
])('an execution in %s links to the console of its partition', (partition, region, begin) => {
  const arn = (kind: string) =>
    `arn:${partition}:states:${region}:123456789012:${kind}:baton-failover`;
  expect(buildExecutionUrl(arn('stateMachine'), 'hub-1.t1.e')).toBe(
    `${begin}/v2/executions/details/${arn('execution')}:hub-1.t1.e`,
  );
});
