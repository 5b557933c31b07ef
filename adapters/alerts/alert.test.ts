import { describe, expect, test } from 'vitest';
import { makeAlarmMessage, makeSnsMessage } from '../../test/support/aws/sns.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { toAlert, truncate } from './alert.ts';

const id = '95df01b4-ee98-5cb9-9903-4c221d41eb5e';
const common = { id, at: '2026-11-28T04:00:00.123Z', stack: 'baton' };
const consoleUrl = 'https://eu-central-1.console.aws.amazon.com';

describe('a notice', () => {
  test.each([
    ['waiting', 'error', false],
    ['answered', 'info', true],
    ['trouble', 'critical', false],
    ['ended', 'critical', false],
  ] as const)(
    'of kind %s about an execution has severity %s and over: %s',
    (kind, severity, over) => {
      expect(
        toAlert(
          makeSnsMessage(
            { message: 'm' },
            { kind, validator: 'hub-1', execution: 'hub-1.t7.0a1b2c3d' },
          ),
          'baton',
        ),
      ).toEqual({
        ...common,
        kind,
        over,
        severity,
        subject: 'Baton: hub-1 is halted',
        text: 'm',
        validator: 'hub-1',
        execution: 'hub-1.t7.0a1b2c3d',
        key: 'baton:execution:hub-1.t7.0a1b2c3d',
        links: [
          {
            href: [
              consoleUrl,
              '/states/home#/v2/executions/details/',
              'arn%3Aaws%3Astates%3Aeu-central-1%3A123456789012%3Aexecution%3Abaton-failover%3Ahub-1.t7.0a1b2c3d',
            ].join(''),
            text: wording(),
          },
        ],
      });
    },
  );
  test('about only a validator is keyed by that validator', () => {
    const found = toAlert(makeSnsMessage({}, { kind: 'trouble', validator: 'hub-1' }), 'baton');
    expect([found.key, found.links]).toEqual(['baton:validator:hub-1', []]);
  });
  test('without a subject is keyed by its message id', () => {
    expect(toAlert(makeSnsMessage({}, { kind: 'trouble' }), 'baton').key).toBe(
      `baton:message:${id}`,
    );
  });
  test.each([
    [{ kind: 'test' }, `baton:test:${id}`],
    [{ kind: 'test', test: '0a1b2c3d4e5f6071', validator: 'hub-1' }, 'baton:test:0a1b2c3d4e5f6071'],
  ])('for a test %j has its own key', (attributes, key) => {
    expect(toAlert(makeSnsMessage({}, attributes), 'baton')).toMatchObject({
      kind: 'test',
      severity: 'info',
      over: false,
      key,
    });
  });
  test('drops an attribute that is too long', () => {
    const found = toAlert(
      makeSnsMessage({}, { kind: 'trouble', validator: 'v'.repeat(41), execution: 'e'.repeat(81) }),
      'baton',
    );
    expect([found.validator, found.execution, found.key]).toEqual([
      undefined,
      undefined,
      `baton:message:${id}`,
    ]);
  });
});

describe('an alarm', () => {
  test('in state ALARM becomes an open alert', () => {
    expect(toAlert(makeAlarmMessage('baton-ValidatorNeedsHuman'), 'baton')).toEqual({
      ...common,
      kind: 'alarm',
      over: false,
      severity: 'critical',
      subject: 'ALARM: baton-ValidatorNeedsHuman',
      text: 'baton status - Something needs a person now.\n\nThe rule is true.',
      alarm: 'baton-ValidatorNeedsHuman',
      key: 'baton:alarm:baton-ValidatorNeedsHuman',
      links: [
        {
          href: `${consoleUrl}/cloudwatch/home#alarmsV2:alarm/baton-ValidatorNeedsHuman`,
          text: wording(),
        },
      ],
    });
  });
  test('that returns to OK is resolved under the same key', () => {
    const [firing, recovered] = [
      makeAlarmMessage('baton-ValidatorNeedsHuman'),
      makeAlarmMessage('baton-ValidatorNeedsHuman', 'OK'),
    ].map((message) => toAlert(message, 'baton'));
    expect([recovered?.over, recovered?.key, recovered?.subject]).toEqual([
      true,
      firing?.key,
      'OK: baton-ValidatorNeedsHuman',
    ]);
  });
  test.each([
    ['baton-TwoSignersSuspected', 'critical'],
    ['baton-FleetNeedsCare', 'warning'],
    ['other-ValidatorNeedsHuman', 'error'],
    ['disk full', 'error'],
  ])('%s is %s', (name, severity) => {
    expect(toAlert(makeAlarmMessage(name), 'baton')).toMatchObject({ alarm: name, severity });
  });
  test('with insufficient data is not resolved', () => {
    expect(toAlert(makeAlarmMessage('baton-DeadLetters', 'INSUFFICIENT_DATA'), 'baton').over).toBe(
      false,
    );
  });
  test('without a description or reason is still an alarm', () => {
    const message = JSON.stringify({
      AlarmName: 'a',
      NewStateValue: 'ALARM',
      AlarmDescription: null,
      NewStateReason: '',
    });
    expect(toAlert(makeSnsMessage({ message }), 'baton').text).toEqual(wording('ALARM'));
  });
});

describe('a message that is neither a notice nor an alarm', () => {
  test.each(['Somebody typed this.', '{"AlarmName":"a"}', '[]', 'null', '{'])(
    'is forwarded unchanged: %s',
    (message) => {
      expect(toAlert(makeSnsMessage({ message }, { kind: 'shout' }), 'baton')).toMatchObject({
        kind: 'other',
        severity: 'warning',
        over: false,
        text: message,
        key: `baton:message:${id}`,
      });
    },
  );
  test.each([
    [null, 'First line\nsecond'],
    ['  ', 'First line'],
    [null, '  '],
  ])('with the subject %j still gets a subject', (subject, message) => {
    expect(toAlert(makeSnsMessage({ subject, message }), 'baton').subject).toEqual(wording());
  });
  test.each([{}, { kind: 'ended' }])(
    'with an empty body uses its subject as text',
    (attributes) => {
      expect(
        toAlert(makeSnsMessage({ subject: 'Look', message: ' ' }, attributes), 'baton').text,
      ).toBe('Look');
    },
  );
});

describe('lengths', () => {
  test('are limited without splitting a character', () => {
    expect([
      truncate('abc', 3),
      truncate('abcd', 3),
      truncate('a😀b', 3),
      truncate('\uD83D', 5),
    ]).toEqual(['abc', 'ab…', 'a…', '\uFFFD']);
    expect(truncate('a\u0000b\tc\nd\r\u001Be\u007F', 20)).toBe('a b\tc\nd  e ');
    const found = toAlert(
      makeSnsMessage({ message: '😀'.repeat(100_000) }, { kind: 'ended' }),
      'baton',
    );
    expect([found.text.length, found.text.isWellFormed()]).toEqual([5_999, true]);
  });
  test('of keys are limited, and two long keys stay distinct', () => {
    const keys = ['a', 'b'].map(
      (end) => toAlert(makeAlarmMessage('n'.repeat(254) + end), 'baton').key,
    );
    expect(keys.map((key) => key.length)).toEqual([255, 255]);
    expect(keys[0]).not.toBe(keys[1]);
  });
});
