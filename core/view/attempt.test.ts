import { expect, test } from 'vitest';
import { robin, run } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { Attempt } from '../failover/attempts.ts';
import { formatAttempt } from './attempt.ts';

const running: Attempt = {
  execution: run('hub-1.t1.a'),
  startedMs: 0,
  askedBy: robin,
  reason: 'New disk',
};
const ended = (end: Partial<NonNullable<Attempt['end']>> = {}): Attempt => ({
  ...running,
  end: { name: 'Done', atMs: 1, what: 'Moved.', next: '', answeredBy: [], downMs: null, ...end },
});

test.each<[string, Attempt, string[]]>([
  ['runs', running, []],
  ['needed no approval and caused no downtime', ended(), ['Moved.']],
  [
    'two operators approved',
    ended({ answeredBy: ['alex', 'sam'], downMs: 0 }),
    [wording('alex, sam'), 'Moved.', wording('0 s')],
  ],
  [
    'its requester approved',
    ended({ answeredBy: ['robin'], selfApproved: true }),
    [wording('robin'), 'Moved.'],
  ],
  [
    'stands for earlier retries',
    { ...ended({ name: 'Refused', what: 'No standby.' }), folded: 3 },
    ['No standby.', wording()],
  ],
])('describes an attempt that %s', (_, attempt, lines) => {
  expect(formatAttempt(attempt)).toEqual([wording('robin', 'New disk'), ...lines]);
});
