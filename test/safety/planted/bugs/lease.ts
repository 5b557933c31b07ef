import { edit, full, quick, sim, type Bug } from '../bug.ts';

/** The conditions of lease writes, restored tables, and keys that move between validators. */
export const leaseBugs: readonly Bug[] = [
  {
    name: 'take-term-without-the-term',
    story: 'The term is compared only together with the claim, but TakeTerm has no claim.',
    edits: [
      edit('core/safety/lease.ts', 'stored.term === expect.term &&', ''),
      edit(
        'core/safety/lease.ts',
        '(expect.claim === undefined || stored.claim === expect.claim)',
        '(expect.claim === undefined || (stored.term === expect.term && stored.claim === expect.claim))',
      ),
    ],
    catchers: [quick('two-executions')],
  },
  {
    name: 'take-term-in-any-phase',
    story: 'TakeTerm accepts every phase instead of the one that the approvers saw.',
    edits: [edit('core/safety/lease.ts', 'phases: [current.phase] }', 'phases }')],
    catchers: [full('relinquish', 400_000)],
  },
  {
    name: 'take-term-changes-the-holder',
    story: 'TakeTerm records the candidate as the holder, to save a write.',
    edits: [
      edit(
        'core/safety/lease.ts',
        "phase: 'FENCING',\n    claim: options.claim,\n    candidate",
        "holder: options.candidate, phase: 'FENCING', claim: options.claim, candidate",
      ),
    ],
    catchers: [quick('relinquish')],
  },
  {
    name: 'release-from-fencing',
    story: 'The release also accepts FENCING, because ReleaseKey has just read the phase.',
    edits: [
      edit(
        'core/safety/lease.ts',
        "phases: ['FENCED'], claim",
        "phases: ['FENCING', 'FENCED'], claim",
      ),
    ],
    catchers: [quick('blind')],
  },
  {
    name: 'reinstate-after-the-release',
    story:
      'Reinstate also accepts RELEASED, to take the key back from a candidate that does not sign.',
    edits: [
      edit(
        'core/safety/lease.ts',
        "phases: ['FENCING', 'FENCED'], claim",
        "phases: ['FENCING', 'FENCED', 'RELEASED'], claim",
      ),
    ],
    catchers: [quick('blind')],
  },
  {
    name: 'reinstate-in-the-same-term',
    story: 'Reinstate does not raise the term, because the holder does not change.',
    edits: [
      edit(
        'core/safety/lease.ts',
        'term: nextTerm(owner.term),\n    phase',
        'term: owner.term,\n    phase',
      ),
    ],
    catchers: [quick('relinquish-calm')],
  },
  {
    name: 'lost-reply-taken-for-refused',
    story:
      'A failed condition always counts as a refusal, even if our own write succeeded and its reply was lost.',
    edits: [
      edit(
        'core/safety/lease.ts',
        "if (stored?.attempt === write.attempt) return { outcome: 'done', lease: stored, earlier: true };",
        '',
      ),
    ],
    catchers: [quick('two-executions')],
  },
  {
    name: 'own-write-recognized-by-claim',
    story: 'A write is recognized as our own by its claim instead of its attempt.',
    edits: [
      edit(
        'core/safety/lease.ts',
        'if (stored?.attempt === write.attempt)',
        'if (stored && write.attempt.startsWith(`${stored.claim}/`))',
      ),
    ],
    catchers: [quick('blind'), full('blind', 300_000)],
  },
  {
    name: 'restored-table-counts-as-original',
    story: 'A restored table counts as the original, whichever table the guards use.',
    edits: [
      edit(
        'core/safety/table-identity.ts',
        "if (report?.rest) return report.rest.table === id ? 'here' : 'elsewhere';",
        "if (report?.rest) return 'here';",
      ),
    ],
    catchers: [quick('table')],
  },
  {
    name: 'fence-ignores-the-holders-table',
    story:
      'A fenced holder counts as safe even if its guard uses another table, by which it signs after a restart.',
    edits: [
      edit(
        'core/safety/table-identity.ts',
        "relinquishes && id === lease?.holder && report !== undefined && location === 'unknown'",
        'id === lease?.holder',
      ),
    ],
    catchers: [quick('table')],
  },
  {
    name: 'guard-continues-on-a-restored-table',
    story: 'The guard opens the term that a restored table gives it.',
    edits: [
      edit(
        'core/safety/table-identity.ts',
        'if (!moved && (lease === undefined || lease.term >= highestTermSeen)) return 0;',
        'if (!moved || lease !== undefined) return 0;',
      ),
    ],
    catchers: [quick('table')],
  },
  {
    name: 'one-key-under-two-ids',
    story:
      'A key that is silent on the chain counts as free, although its first validator is only down.',
    edits: [
      edit(
        'cli/operations/admission/owners.ts',
        'const takeOver = await requireFenced(context, query, id, owned);',
        'const takeOver: Takeover = async () => [];',
      ),
    ],
    catchers: [sim('--operator', '--seeds', '80')],
  },
  {
    name: 'export-without-a-fence',
    story:
      'export-key accepts silence on the chain as a fence, although the holder can boot with its lease still held.',
    edits: [
      edit(
        'cli/commands/export-key/export-key.ts',
        'await endLease(context, retired);',
        'await context.lease.read(config.id);',
      ),
    ],
    catchers: [sim('--operator', '--seeds', '80')],
  },
];
