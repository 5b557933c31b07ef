import { edit, sim, type Bug } from '../bug.ts';

/** The operator runs of `.ci/run`, and then more, because most changes alter what a seed draws. */
const catchers = [
  sim('--operator', '--seeds', '150'),
  sim('--operator', '--seeds', '300', '--from', '151'),
];

/** Mistakes on a key's way out of Baton and back. */
export const leavingBugs: readonly Bug[] = [
  {
    name: 'undo-beside-an-own-key',
    story: 'undo trusts a silent chain, although a node reports that it has its own key.',
    edits: [
      edit(
        'cli/commands/undo/undo.ts',
        'if (lease) await requireNoKeyOnNodes(context, config, lease);',
        '',
      ),
    ],
    catchers,
  },
  {
    name: 'only-the-holder-has-own-keys',
    story: "A failover looks for an own key only in the holder's report.",
    edits: [
      edit(
        'core/failover/readiness/own-key.ts',
        'reports.find((found) => found?.node === node.id)',
        'reports.find((found) => found?.node === node.id && node.id === lease.holder)',
      ),
    ],
    catchers,
  },
  {
    name: 'open-gate-explains-signatures',
    story:
      "The chain's signatures count as the holder's because its gate is open, although its validator is stopped.",
    edits: [
      edit(
        'cli/operations/admission/own-signer.ts',
        'if (!holder || !report?.signing) return false;',
        'if (!holder || !report?.signing) return false;\n  if (report.signing) return true;',
      ),
    ],
    catchers,
  },
  {
    name: 'adoption-without-silence',
    story: "adopt-table takes the chain's signatures for those of the holder in the backup.",
    edits: [
      edit(
        'cli/commands/adopt-table/adopt-table.ts',
        'maySignHere: await explainsSignatures(context, config)',
        'maySignHere: true',
      ),
    ],
    catchers,
  },
  {
    name: 'lease-ended-while-it-signs',
    story:
      'retire --attest does not read the chain, where a holder that is cut off from AWS still signs.',
    edits: [
      edit(
        'cli/operations/retire/end-lease.ts',
        'await requireSilentHolder(',
        '((..._: unknown[]) => null)(',
      ),
    ],
    catchers,
  },
  {
    name: 'state-exported-while-it-signs',
    story: 'export-state takes a silent key for a fenced holder.',
    edits: [edit('cli/commands/export-state/export-state.ts', 'if (!lease || (', 'if (lease || (')],
    catchers,
  },
];
