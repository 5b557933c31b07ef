import { SNSClient } from '@aws-sdk/client-sns';
import { expect, test } from 'vitest';
import {
  Refusal,
  someSignal,
  createWire,
  type FakeResponse,
} from '../../../test/support/chains/wire.ts';
import { captureFailures } from '../../../test/support/failure-log.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { Notify } from './notify.ts';

const topic = 'arn:aws:sns:us-east-1:123456789012:people';
const notifyWith = (answer: FakeResponse) => {
  const { sent, options } = createWire(() => answer);
  return {
    sent,
    notify: new Notify({ client: new SNSClient(options), topic }),
  };
};
const published =
  '<PublishResponse><PublishResult><MessageId>1</MessageId></PublishResult></PublishResponse>';

test('a notice goes to the topic, with its subject truncated to the SNS limit', async () => {
  const { sent, notify } = notifyWith(published);
  const signal = someSignal();
  expect(
    await notify.send(
      { kind: 'test', subject: `${'s'.repeat(99)}xy`, message: 'Nobody signs.' },
      signal,
    ),
  ).toBe(true);
  const attributes = {
    'MessageAttributes.entry.1.Name': 'kind',
    'MessageAttributes.entry.1.Value.DataType': 'String',
    'MessageAttributes.entry.1.Value.StringValue': 'test',
  };
  const input = {
    TopicArn: topic,
    Subject: `${'s'.repeat(99)}x`,
    Message: 'Nobody signs.',
    ...attributes,
  };
  expect(sent).toEqual([{ action: 'Publish', input, signal }]);
});

test("a notice's metadata is sent as message attributes", async () => {
  const { sent, notify } = notifyWith(published);
  await notify.send({
    kind: 'trouble',
    subject: 's',
    message: 'm',
    validator: 'hub-1',
    execution: 'hub-1-t1-abc',
  });
  expect(sent[0]?.input).toMatchObject({
    'MessageAttributes.entry.1.Name': 'kind',
    'MessageAttributes.entry.1.Value.StringValue': 'trouble',
    'MessageAttributes.entry.2.Name': 'validator',
    'MessageAttributes.entry.2.Value.StringValue': 'hub-1',
    'MessageAttributes.entry.3.Name': 'execution',
    'MessageAttributes.entry.3.Value.StringValue': 'hub-1-t1-abc',
  });
});

test.each<[string, FakeResponse]>([
  ['refused', new Refusal('NotFound')],
  ['lost', new Error('socket hang up')],
])('a notice that is %s is logged and returns false', async (_, answer) => {
  const failures = captureFailures();
  const { notify } = notifyWith(answer);
  expect(await notify.send({ kind: 'test', subject: 's', message: 'm' })).toBe(false);
  expect(failures).toEqual([
    {
      action: wording(),
      error: expect.stringMatching(/NotFound|socket hang up/) as string,
    },
  ]);
});

test.each([
  ['', 'docs/runbooks/NeedsPerson.md'],
  ['https://wiki.example.com/baton/', 'https://wiki.example.com/baton/NeedsPerson.md'],
])('with RunbooksUrl "%s", a notice ends with %s', async (runbooksUrl, link) => {
  const { sent, options } = createWire(() => published);
  const notify = new Notify({ client: new SNSClient(options), topic, runbooksUrl });
  await notify.send({ kind: 'test', subject: 's', message: 'm', runbook: 'NeedsPerson' });
  expect(String(sent[0]?.input['Message']).split(' ').at(-1)).toBe(link);
});
