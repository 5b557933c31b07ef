import { edit, full, quick, sim, type Bug } from '../bug.ts';

const returnsAsNew = edit(
  'core/safety/restart.ts',
  'if (declared === undefined || declared === lease.term) return null;',
  'if (declared === undefined || declared <= lease.term) return null;',
);

/** The watermark: how it is computed, stored, imported and lowered. */
export const watermarkBugs: readonly Bug[] = [
  {
    name: 'previous-watermark-is-forgotten',
    story: 'The new watermark ignores a higher one in the lease.',
    edits: [edit('core/safety/starting-watermark.ts', 'maxWatermark(known, reached)', 'reached')],
    catchers: [quick('watermark')],
  },
  {
    name: 'margin-dropped',
    story: 'No margin is added to the head, although the vantages may lag behind the holder.',
    edits: [edit('core/safety/starting-watermark.ts', '(raised + lead, duty)', '(raised, duty)')],
    catchers: [quick('watermark')],
  },
  {
    name: 'watermark-at-the-start-of-the-height',
    story: 'Round and step of the starting watermark are zero, so that height can be signed again.',
    edits: [
      edit(
        'core/safety/watermark.ts',
        'height: reached, round: maxRound, step: lastStep',
        'height: reached, round: 0, step: 0',
      ),
    ],
    catchers: [quick('watermark')],
  },
  {
    name: 'other-content-is-signed-again',
    story: 'A second request for the same duty is signed even if its content differs.',
    edits: [
      edit(
        'core/safety/watermark.ts',
        "duty.content === last.content ? 'repeat' : 'refuse'",
        "duty.content === last.content ? 'repeat' : 'sign'",
      ),
    ],
    catchers: [quick('watermark')],
  },
  {
    name: 'unknown-head-keeps-the-old-watermark',
    story: "If the head is unknown, the previous term's watermark is used.",
    edits: [
      edit(
        'core/safety/starting-watermark.ts',
        'return { watermark: null, isExact',
        'return { watermark: known, isExact',
      ),
    ],
    catchers: [quick('watermark')],
  },
  {
    name: 'returned-term-opens-as-new',
    story: 'A holder that has signed on opens its next term as if another node had signed last.',
    edits: [returnsAsNew],
    catchers: [full('restart-daemon')],
  },
  {
    name: 'returned-term-skips-the-rest',
    story: 'The same, so that the guard starts a daemon at once, with an outdated watermark.',
    edits: [returnsAsNew],
    catchers: [
      sim('--driver', 'systemd', '--seed', '76'),
      sim('--driver', 'systemd', '--seeds', '300'),
    ],
  },
  {
    name: 'returned-term-discards-the-tower',
    story: 'A Solana holder that has signed on archives its own tower, and does not wait.',
    edits: [returnsAsNew],
    catchers: [
      sim('--driver', 'solana', '--seed', '97'),
      sim('--driver', 'solana', '--seeds', '200'),
    ],
  },
  {
    name: 'known-vote-is-lowered-away',
    story: 'The watermark is lowered below a vote that was signed and handed over.',
    edits: [
      edit(
        'core/failover/lower-floor.ts',
        'if (vote === null) return',
        'if (vote === null || head > 0) return',
      ),
    ],
    catchers: [full('needed')],
  },
  {
    name: 'only-a-handover-records-a-vote',
    story: 'The watermark of a `stopped` proof does not count as a recorded vote.',
    edits: [
      edit(
        'core/safety/recorded-votes.ts',
        '...(evidence ? toRecordedVotes(evidence.node, evidence.watermark) : []),',
        '',
      ),
    ],
    catchers: [full('needed')],
  },
  {
    name: 'new-term-forgets-earlier-votes',
    story: 'Votes that were recorded in earlier terms are ignored.',
    edits: [edit('core/failover/lower-floor.ts', '...earlierVotes,', '')],
    catchers: [full('needed')],
  },
];
