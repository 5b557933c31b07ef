import { edit, sim, type Bug, type Catcher } from '../bug.ts';

const replay = (scenario: string, ...faults: string[]): Catcher =>
  sim('--seed', '1', '--scenario', scenario, ...faults.flatMap((fault) => ['--fault', fault]));

/** Baton gives up. These bugs are safe, so only the simulator's liveness check finds them there. */
export const livenessBugs: readonly Bug[] = [
  {
    name: 'watch-tries-once',
    story: 'Watch never retries a failover that ended before it took a term.',
    violates: 'liveness',
    edits: [
      edit(
        'core/reconcile/decide.ts',
        "plan.state === 'retry' && nowMs < plan.atMs",
        "plan.state === 'retry' && phase === 'HELD'",
      ),
    ],
    catchers: [replay('watched', 'Assess GetItem lease#all=refuse')],
  },
  {
    name: 'abandoned-term-is-left',
    story: 'Watch leaves a term in FENCING to its execution, although that has ended.',
    violates: 'liveness',
    edits: [
      edit(
        'core/reconcile/decide.ts',
        'if (lease && isMidMove(lease)) return null;',
        "if (lease && isMidMove(lease)) return wait('Running', 'A failover has the term.');",
      ),
    ],
    catchers: [replay('lost')],
  },
  {
    name: 'released-term-is-never-settled',
    story: 'Watch is content with a holder that signs, although its lease is still RELEASED.',
    violates: 'liveness',
    edits: [
      edit(
        'core/reconcile/decide.ts',
        "if (lease?.phase !== 'RELEASED') return",
        'if (true) return',
      ),
    ],
    catchers: [replay('switchover', 'task Settle#all=throttled', 'enter Settle#1=stop')],
  },
  {
    name: 'rejoin-is-tried-once',
    story: 'A node whose execution ended before Rejoin stays in quarantine for good.',
    violates: 'liveness',
    edits: [
      edit('functions/failover/rejoin-sweep.ts', '!record || !needsRejoin(record, nowMs)', 'true'),
    ],
    catchers: [replay('twice', 'task Rejoin#all=unsent')],
  },
];
