import { edit, sim, type Bug, type Catcher } from '../bug.ts';

/** A seed that is known to catch the bug, and a search for when a change has altered what it draws. */
const obey = (seed: number, ...args: string[]): Catcher[] => [
  sim('--obedient', ...args, '--seed', String(seed)),
  sim('--obedient', ...args, '--seeds', '150'),
];

/** Advice that does harm, or leads nowhere. */
export const adviceBugs: readonly Bug[] = [
  {
    name: 'restart-of-a-signing-holder',
    story: 'Every silent guard is to be restarted, also that of a holder which signs without AWS.',
    violates: 'liveness',
    edits: [edit('core/problems/node-problems.ts', 'if (!isNeeded) return null;', 'return null;')],
    catchers: obey(70, '--driver', 'cometbft'),
  },
  {
    name: 'stopped-holder-gets-no-term',
    story:
      'With distinct keys, a holder that only a term can start is refused because it is stopped.',
    violates: 'liveness',
    edits: [
      edit(
        'core/failover/readiness/standby.ts',
        'return move.mayRenewHolder && !report.signing;',
        'return false;',
      ),
    ],
    catchers: obey(18, '--driver', 'polkadot-distinct-keys', '--story', 'stop-undo'),
  },
  {
    name: 'export-after-a-stopped-guard',
    story: 'export-state advises stopping the guard, and then takes the silence for a fence.',
    edits: [
      edit('cli/commands/export-state/export-state.ts', 'if (!lease || (', 'if (lease || ('),
      edit(
        'cli/operations/retire/final-watermark.ts',
        "'Its guard stops once it reads the ended lease. Run this again, or power it off.'",
        '`Stop the guard of ${nodeLabel(config, lease.holder)}: sudo systemctl stop baton-guard@${config.id}`',
      ),
    ],
    catchers: obey(14, '--driver', 'cometbft'),
  },
  {
    name: 'returning-key-closes-the-arbiter',
    story: 'A key that returns with its history is refused, with the advice to close the arbiter.',
    violates: 'liveness',
    edits: [
      edit(
        'cli/operations/admission/watermark.ts',
        'isShared && isAhead ? recorded : null',
        'recorded',
      ),
      edit(
        'core/admission/watermark.ts',
        'fix: `Run this again once the chain has passed that.',
        'fix: `Close the arbiter: baton gate close ${id}. Run this again.',
      ),
    ],
    catchers: obey(1, '--driver', 'ethereum-active-active', '--story', 'key-return'),
  },
];
