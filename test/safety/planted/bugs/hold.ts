import { edit, quick, sim, type Bug } from '../bug.ts';

/** When a guard may sign: its deadline, its term, and a second guard of the same node. */
export const holdBugs: readonly Bug[] = [
  {
    name: 'older-term-is-accepted',
    story: 'The check against the highest term seen is removed, because reads are consistent.',
    edits: [
      edit(
        'core/safety/right-to-sign.ts',
        'if (lease.term < state.highestTermSeen)',
        'if (lease.term < 0)',
      ),
    ],
    catchers: [quick('late-reads')],
  },
  {
    name: 'highest-term-rises-only-when-opening',
    story:
      'A read that closes the gate does not raise the highest term seen, so an older read opens it again.',
    edits: [
      edit(
        'core/safety/right-to-sign.ts',
        "state: dropTerm(state, lease.term),\n      action: wasHolding ? 'close' : 'stay-closed',\n      relinquish,\n      message",
        "state: dropTerm(state, state.highestTermSeen), action: wasHolding ? 'close' : 'stay-closed', relinquish, message",
      ),
    ],
    catchers: [quick('late-reads')],
  },
  {
    name: 'renewal-adds-a-lease',
    story:
      'Each successful read extends the old deadline, instead of counting from the start of the read.',
    edits: [
      edit(
        'core/safety/right-to-sign.ts',
        'addMs(read.sentMs, durationMs',
        'addMs(state.deadlineMs ?? read.sentMs, durationMs',
      ),
    ],
    catchers: [quick('lapse')],
  },
  {
    name: 'signs-at-the-deadline',
    story: 'The holder may still sign at the instant of its deadline.',
    edits: [
      edit(
        'core/safety/right-to-sign.ts',
        'nowMs < state.deadlineMs;',
        'nowMs <= state.deadlineMs;',
      ),
    ],
    catchers: [quick('lapse')],
  },
  {
    name: 'opens-in-fencing',
    story: 'The holder opens its gate in any phase.',
    edits: [
      edit(
        'core/safety/right-to-sign.ts',
        'if (!namesThisNode || !isSettled) {',
        'if (!namesThisNode) {',
      ),
    ],
    catchers: [sim('--seed', '1', '--scenario', 'switchover')],
  },
  {
    name: 'takes-over-a-live-report',
    story:
      'A starting guard takes over the report immediately, although its predecessor may run on another machine.',
    edits: [
      edit(
        'core/safety/sole-writer.ts',
        'const silentMs = elapsedMs(sinceMs, input.nowMs);',
        'const silentMs = Infinity;',
      ),
    ],
    catchers: [quick('clone')],
  },
  {
    name: 'takeover-waits-without-drift',
    story:
      'A starting guard waits exactly one lease for its predecessor, without allowing for clock drift.',
    edits: [
      edit(
        'core/safety/sole-writer.ts',
        'const closedMs = lapseMs(durationMs(report.leaseMs), timing);',
        'const closedMs = durationMs(report.leaseMs);',
      ),
    ],
    catchers: [quick('clone')],
  },
  {
    name: 'holds-without-an-acknowledged-report',
    story:
      'A timely lease read is enough to sign, although another guard of this node may have taken over.',
    edits: [
      edit(
        'core/safety/sole-writer.ts',
        'nowMs < (getProofEndMs(state, timing) ?? Infinity)',
        'nowMs < Infinity',
      ),
    ],
    catchers: [quick('clone')],
  },
  {
    name: 'copied-disk-opens-the-term',
    story: 'A guard on a copied disk opens the same term, with a watermark as old as the copy.',
    edits: [
      edit(
        'core/safety/sole-writer.ts',
        'const lost = Math.max(declared, abandonedTerm);',
        'const lost = declared < 0 ? declared : abandonedTerm;',
      ),
    ],
    catchers: [quick('clone')],
  },
  {
    name: 'takes-over-from-an-unarmed-guard',
    story:
      'An unchanged report counts as a stopped guard, although policy hold signs on without the table.',
    edits: [
      edit(
        'core/safety/sole-writer.ts',
        'if (maySignWithoutTable(report, input.lease)) return null;',
        '',
      ),
    ],
    catchers: [quick('clone-unarmed')],
  },
];
