import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { alex, makeApproval, run, sam } from '../../test/support/core.ts';
import { blocks as asSlackTakesThem } from '../../test/support/slack.ts';
import type { ApprovalRecord } from '../safety/approval.ts';
import { evidenceKinds } from '../safety/evidence.ts';
import { falseAttestationWarning } from '../watch/still-signing.ts';
import {
  escapeSlackText,
  isOpen,
  formatSlackDate,
  buildSlackMessage,
  type MessageContext,
} from './message.ts';

const nowMs = 1_700_000_000_000;
const until = '<!date^1700000900^{date_short_pretty} {time_secs}|2023-11-14 22:28:20 UTC>';
const then = '<!date^1700000000^{date_short_pretty} {time_secs}|2023-11-14 22:13:20 UTC>';
const waiting = (options: Partial<ApprovalRecord> = {}): ApprovalRecord =>
  makeApproval({
    expiresAtMs: nowMs + 900_000,
    token: 'task-token',
    sentence: 'Fence amber, then let birch sign for hub-1. Reason: it <died>.',
    ...options,
  });
const link = 'https://console.example.com/one';
const at = (options: Partial<MessageContext> = {}): MessageContext => ({ nowMs, link, ...options });
const section = (text: string) => ({
  type: 'section',
  text: { type: 'mrkdwn', text, verbatim: true },
});
const plain = (text: string) => ({ type: 'plain_text', text, emoji: false });
const planSection = {
  type: 'section',
  text: plain('Fence amber, then let birch sign for hub-1. Reason: it &lt;died&gt;.'),
};
const footer = {
  type: 'context',
  elements: [
    {
      type: 'mrkdwn',
      text: 'Asked by robin · plan `ffffffffffff` · <https://console.example.com/one|one>',
      verbatim: true,
    },
  ],
};
const value = `${'a'.repeat(32)}.${'f'.repeat(64)}`;
const confirmDialog = (action: string) => ({
  title: plain(`${action} hub-1?`),
  text: plain(
    'Plan ffffffffffff. Fence amber, then let birch sign for hub-1. Reason: it &lt;died&gt;.',
  ),
  confirm: plain(action),
  deny: plain('Cancel'),
});
const denial = {
  type: 'button',
  action_id: 'baton_deny',
  style: 'danger',
  text: plain('Deny'),
  confirm: confirmDialog('Deny'),
  value,
};
const buttons = {
  type: 'actions',
  elements: [
    {
      type: 'button',
      action_id: 'baton_approve',
      style: 'primary',
      text: plain('Approve'),
      confirm: confirmDialog('Approve'),
      value,
    },
    denial,
  ],
};
const happens = section(
  '*What will happen* Baton fences the current holder. Once it has proof that the holder cannot sign, the other node gets the key and signs in a ' +
    'new term. In between nobody signs.',
);
const evidence = section('*Accepted evidence* stopped (stopped by command), attested (a person)');
const risk = section(
  '*What can go wrong* The validator stays down until Baton has one of these proofs. Without proof, no key is released. ' +
    'First make sure that no other machine has this key.',
);
const time = section(`*Until* ${until}, in about 15 min`);
const commandsSection = section(
  'Or type `baton approve hub-1 --plan ffffffffffff`, or `baton deny hub-1`.',
);
const accepts = ['stopped', 'attested'] as const;

describe('the message for a pending request', () => {
  test('has the effect, the risk, the time left, and both ways to decide', () => {
    const message = buildSlackMessage(waiting({ accepts: [...accepts] }), at());
    expect(message).toEqual({
      text: 'Approve or deny: hub-1',
      blocks: [
        { type: 'header', text: plain('Approve or deny: hub-1') },
        planSection,
        happens,
        evidence,
        risk,
        time,
        buttons,
        commandsSection,
        footer,
      ],
    });
  });
  test('shows the progress towards the quorum', () => {
    const decisions = [{ by: alex, answer: 'approve' as const, atMs: nowMs }];
    expect(
      buildSlackMessage(
        waiting({ quorum: 2, decisions, accepts: [...accepts] }),
        at(),
      ).blocks.slice(2),
    ).toEqual([
      happens,
      evidence,
      risk,
      time,
      buttons,
      commandsSection,
      section(`1 of 2 have approved\nApproved by alex, ${then}`),
      footer,
    ]);
    expect(buildSlackMessage(waiting({ quorum: 2 }), at()).blocks.slice(2)).toEqual([
      happens,
      risk,
      time,
      buttons,
      commandsSection,
      section('0 of 2 have approved'),
      footer,
    ]);
  });
  test('has a label for every kind of evidence', () => {
    expect(
      JSON.stringify(buildSlackMessage(waiting({ accepts: [...evidenceKinds] }), at())),
    ).toContain(
      'relinquished (the guard gave up its term), stopped (stopped by command), powered-off (power cut), lapsed (lease ran out), attested (a person)',
    );
  });
  test.each([
    [900_000, 'in about 15 min'],
    [899_999, 'in about 14 min'],
    [60_000, 'in about 1 min'],
    [59_999, 'in less than a minute'],
    [1, 'in less than a minute'],
  ])('%i ms before the deadline, it expires %s', (leftMs, expected) => {
    expect(
      buildSlackMessage(waiting(), at({ nowMs: nowMs + 900_000 - leftMs })).blocks,
    ).toContainEqual(section(`*Until* ${until}, ${expected}`));
  });
  test('requests an attestation through a dialog', () => {
    expect(
      buildSlackMessage(
        waiting({ purpose: 'attestation', accepts: ['attested'], quorum: 2 }),
        at(),
      ),
    ).toEqual({
      text: 'Attestation needed: hub-1',
      blocks: [
        { type: 'header', text: plain('Attestation needed: hub-1') },
        planSection,
        section(
          '*What will happen* Baton takes your statement as proof. The other node then gets the key and signs in a new term. Until then nobody signs.',
        ),
        section(
          `*What can go wrong* ${falseAttestationWarning} Attest only what you did and checked yourself.`,
        ),
        time,
        {
          type: 'actions',
          elements: [
            {
              type: 'button',
              action_id: 'baton_attest',
              style: 'primary',
              text: plain('Attest…'),
              value,
            },
            denial,
          ],
        },
        section('Or type `baton attest hub-1`, or `baton deny hub-1 --attestation`.'),
        section('0 of 2 have attested'),
        footer,
      ],
    });
  });
  test('shows the requester as plain text', () => {
    expect(
      JSON.stringify(buildSlackMessage(waiting({ requester: 'arn/<!channel>' }), at())),
    ).toContain('Asked by &lt;!channel&gt; · plan');
  });
});

describe('a closed request has no buttons', () => {
  const decided = (answer: 'approve' | 'deny') => [
    { by: alex, answer: 'approve' as const, atMs: nowMs },
    { by: 'slack/T0A/U0A/sam', answer, atMs: nowMs },
  ];
  test.each<[string, Partial<ApprovalRecord>, readonly unknown[], Partial<MessageContext>]>([
    [
      'Approved',
      { state: 'approved', quorum: 2, decisions: decided('approve') },
      [section(`Approved by alex, ${then}\nApproved by sam, ${then}`)],
      {},
    ],
    [
      'Denied',
      { state: 'denied', quorum: 2, decisions: decided('deny') },
      [section(`Approved by alex, ${then}\nDenied by sam, ${then}`)],
      {},
    ],
    [
      'Attested',
      { purpose: 'attestation', state: 'approved', quorum: 2, decisions: decided('approve') },
      [section(`Attested by alex, ${then}\nAttested by sam, ${then}`)],
      { over: true },
    ],
    [
      'Denied',
      {
        purpose: 'attestation',
        state: 'denied',
        decisions: [{ by: sam, answer: 'deny', atMs: nowMs }],
      },
      [section(`Denied by sam, ${then}`)],
      {},
    ],
    ['Replaced by a newer question', { state: 'expired' }, [], {}],
    ['Expired', { expiresAtMs: nowMs, quorum: 2 }, [], {}],
    ['Expired', { expiresAtMs: nowMs, quorum: 2 }, [], { over: true }],
    ['Withdrawn', { quorum: 2 }, [], { over: true }],
  ])('%s', (header, options, lines, shown) => {
    expect(buildSlackMessage(waiting({ ...options, accepts: ['stopped'] }), at(shown))).toEqual({
      text: `${header}: hub-1`,
      blocks: [{ type: 'header', text: plain(`${header}: hub-1`) }, planSection, ...lines, footer],
    });
  });
  test.each<[boolean, Partial<ApprovalRecord>, Partial<MessageContext>]>([
    [true, {}, {}],
    [true, {}, { over: false }],
    [true, {}, { nowMs: nowMs + 899_999 }],
    [false, {}, { nowMs: nowMs + 900_000 }],
    [false, {}, { over: true }],
    [false, { state: 'approved' }, {}],
  ])('open is %s: %#', (open, options, shown) => {
    expect(isOpen(waiting(options), at(shown))).toBe(open);
  });
});

describe('untrusted text', () => {
  test.each([
    ['<!channel> & <@U0ALEX>', '&lt;!channel&gt; &amp; &lt;@U0ALEX&gt;'],
    ['&amp;', '&amp;amp;'],
    ['one\n*Until* never\r\u2028\u2029\u0000\u202e two', 'one *Until* never two'],
    ['\ud800', ' '],
    ['', ''],
  ])('%j is %j', (text, shown) => {
    expect(escapeSlackText(text, 100)).toBe(shown);
  });
  test('is truncated between characters, never within one', () => {
    expect(escapeSlackText('abcdef', 6)).toBe('abcde…');
    expect(escapeSlackText('abcde', 6)).toBe('abcde');
    expect(escapeSlackText('abc&', 6)).toBe('abc…');
    expect(escapeSlackText('a😀b', 4)).toBe('a😀…');
    expect(escapeSlackText('a😀b', 3)).toBe('a…');
  });
  test('never starts markup, adds a line or exceeds the limit', () => {
    fc.assert(
      fc.property(
        fc.string({ unit: 'binary', maxLength: 400 }),
        fc.integer({ min: 1, max: 300 }),
        (text, maxLength) => {
          const shown = escapeSlackText(text, maxLength);
          expect(shown.length).toBeLessThanOrEqual(maxLength);
          expect(shown.replaceAll(/&(?:amp|lt|gt);/g, '')).not.toMatch(/[&<>\n\r\u2028\u2029]/);
        },
      ),
    );
  });
  test('a timestamp is rounded down to the second', () => {
    expect(formatSlackDate(nowMs + 900_999)).toBe(until);
  });
});

test("the message for any record is within Slack's limits, and never contains the token", () => {
  const text = fc.string({ unit: 'binary', maxLength: 2_000 });
  const decision = fc.record({
    by: text.filter(({ length }) => length > 0),
    answer: fc.constantFrom('approve' as const, 'deny' as const),
    atMs: fc.nat(),
  });
  fc.assert(
    fc.property(
      fc.record({
        sentence: text,
        purpose: fc.constantFrom('approval' as const, 'attestation' as const),
        state: fc.constantFrom(
          'pending' as const,
          'approved' as const,
          'denied' as const,
          'expired' as const,
        ),
        decisions: fc.array(decision, { maxLength: 50 }),
        quorum: fc.integer({ min: 1, max: 10 }),
        expiresAtMs: fc.nat(8_640_000_000_000),
      }),
      (options) => {
        const { sentence: description, ...rest } = options;
        const record = waiting({
          ...rest,
          sentence: description || '.',
          token: 'task-token-7f3a',
          execution: run('hub-1.t2.e'),
        });
        const { text: short, blocks } = buildSlackMessage(
          { ...record, accepts: [...evidenceKinds] },
          at(),
        );
        const found = asSlackTakesThem.safeParse(blocks);
        expect(found.success ? [] : found.error.issues).toEqual([]);
        expect(JSON.stringify(blocks)).not.toContain('7f3a');
        expect(short.length).toBeLessThan(150);
      },
    ),
  );
});

test('only the last eleven decisions are shown', () => {
  const decisions = Array.from({ length: 50 }, (_, index) => ({
    by: `role/${index}-`,
    answer: 'approve' as const,
    atMs: nowMs,
  }));
  const shown = JSON.stringify(
    buildSlackMessage(
      waiting({ decisions: [...decisions, { by: sam, answer: 'deny', atMs: nowMs }] }),
      at(),
    ),
  );
  expect([
    shown.includes('by 39-,'),
    shown.includes('by 40-,'),
    shown.includes('Denied by sam'),
  ]).toEqual([false, true, true]);
});
