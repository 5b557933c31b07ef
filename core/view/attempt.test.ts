import { expect, test } from 'vitest';
import { robin, run } from '../../test/support/core.ts';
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
    ['Decided by alex, sam.', 'Moved.', 'Downtime: 0 s.'],
  ],
  [
    'its requester approved',
    ended({ answeredBy: ['robin'], selfApproved: true }),
    ['Decided by robin (self-approved).', 'Moved.'],
  ],
  [
    'stands for earlier retries',
    { ...ended({ name: 'Refused', what: 'No standby.' }), folded: 3 },
    ['No standby.', 'Earlier retries that ended the same way: 3.'],
  ],
])('describes an attempt that %s', (_, attempt, lines) => {
  expect(formatAttempt(attempt)).toEqual(['Requested by robin: New disk.', ...lines]);
});
