import { edit, full, quick, type Bug } from '../bug.ts';

/** What counts as proof of a fence. */
export const evidenceBugs: readonly Bug[] = [
  {
    name: 'relinquish-of-any-term',
    story: 'A report that relinquishes an earlier term counts as proof.',
    edits: [
      edit(
        'core/safety/proofs.ts',
        'if (report.relinquished.term !== lease.term)',
        'if (report.relinquished.term > lease.term)',
      ),
    ],
    catchers: [full('relinquish-again', 60_000)],
  },
  {
    name: 'relinquish-of-another-node',
    story: "The node in a report is not compared, so a standby's report can fence the holder.",
    edits: [
      edit(
        'core/safety/proofs.ts',
        'if (report.validator !== lease.validator || report.node !== lease.holder)',
        'if (report.validator !== lease.validator)',
        [1, 2],
      ),
    ],
    catchers: [quick('relinquish')],
  },
  {
    name: 'command-of-another-term',
    story: 'A successful fence command of an earlier term counts as proof.',
    edits: [
      edit(
        'core/safety/proofs.ts',
        "if (command.nonce !== deriveNonce(lease, command.attempt)) {\n    return noProof('the command was not sent for this term of this execution');\n  }",
        '',
      ),
      edit(
        'core/safety/proofs.ts',
        'data.validator !== lease.validator ||\n    data.term !== lease.term ||\n    data.nonce !== command.nonce',
        'data.validator !== lease.validator',
      ),
    ],
    catchers: [quick('stop')],
  },
  {
    name: 'command-of-another-instance',
    story: 'A fence command counts as proof even if it ran on the wrong node.',
    edits: [
      edit(
        'core/safety/proofs.ts',
        'if (command.instance !== lease.holder)',
        'if (!/^m?i-/.test(command.instance))',
      ),
    ],
    catchers: [quick('stop')],
  },
  {
    name: 'stopped-with-tasks-left',
    story: 'An inactive unit counts as stopped while tasks remain in its cgroup.',
    edits: [edit('core/safety/proofs.ts', 'tasks: z.literal(0)', 'tasks: z.number().int().min(0)')],
    catchers: [quick('stop')],
  },
  {
    name: 'lapse-in-seconds',
    story: 'The lease length is read as seconds instead of milliseconds.',
    edits: [
      edit(
        'core/safety/proofs.ts',
        'durationMs(report.leaseMs)',
        'durationMs(report.leaseMs / 1_000)',
      ),
    ],
    catchers: [quick('lapse')],
  },
  {
    name: 'lapse-without-drift',
    story: 'The wait for a lapse does not allow for clock drift.',
    edits: [edit('core/safety/timing.ts', 'leaseMs * (1 + tolerances.drift)', 'leaseMs')],
    catchers: [quick('lapse')],
  },
  {
    name: 'lapse-for-one-wrong-clock',
    story:
      'The wait for a lapse allows for a slow clock on the guard, but not for a fast one in the workflow.',
    edits: [
      edit(
        'core/safety/timing.ts',
        '(leaseMs * (1 + tolerances.drift)) / (1 - tolerances.drift)',
        'leaseMs * (1 + tolerances.drift)',
      ),
    ],
    catchers: [quick('lapse')],
  },
  {
    name: 'lapse-armed-in-any-term',
    story: 'A guard that was armed in an earlier term counts as armed.',
    edits: [edit('core/safety/proofs.ts', ' && report.armedTerm === lease.releasedTerm', '')],
    catchers: [quick('lapse')],
  },
  {
    name: 'hold-counts-as-armed',
    story: 'A lapse counts for a guard with policy hold, which signs through an outage.',
    edits: [edit('core/safety/proofs.ts', 'report.armed && report', 'report')],
    catchers: [quick('lapse')],
  },
  {
    name: 'attestation-by-the-requester',
    story: 'The proof does not check that the attester differs from the requester.',
    edits: [
      edit(
        'core/safety/proofs.ts',
        '&&\n    (requesterCounts || getPrincipalName(by) !== getPrincipalName(record.requester)) &&',
        '&&',
      ),
    ],
    catchers: [quick('attest')],
  },
  {
    name: 'attestation-by-the-requesters-other-role',
    story: 'Attester and requester are compared by ARN, but one operator has an ARN for each role.',
    edits: [
      edit(
        'core/safety/proofs.ts',
        'getPrincipalName(by) !== getPrincipalName(record.requester)',
        'by !== record.requester',
      ),
    ],
    catchers: [quick('attest')],
  },
  {
    name: 'attestation-of-another-term',
    story: 'The newest attestation about the node counts, whichever execution requested it.',
    edits: [
      edit('core/safety/proofs.ts', 'record.term !== lease.term ||', ''),
      edit(
        'core/safety/proofs.ts',
        "if (record.execution !== lease.claim) {\n    return noProof('the attestation was given to another execution');\n  }",
        '',
      ),
    ],
    catchers: [quick('attest')],
  },
  {
    name: 'one-person-attests-as-two',
    story: 'The attestation quorum counts ARNs, so one operator with two roles counts twice.',
    edits: [
      edit(
        'core/safety/proofs.ts',
        'new Set(statements.map(({ by }) => getPrincipalName(by)))',
        'new Set(statements.map(({ by }) => by))',
      ),
    ],
    catchers: [quick('attest')],
  },
];
