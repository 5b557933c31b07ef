import { edit, sim, type Bug, type Catcher } from '../bug.ts';

const search = (incident: string): Catcher[] => [
  sim('--paging', '--scenario', incident, '--seeds', '40'),
];

/** The operator on call hears nothing, or hears too often. */
export const pagingBugs: readonly Bug[] = [
  {
    name: 'request-counts-as-sent',
    story: 'The survey assumes that RequestApproval has sent its request.',
    violates: 'liveness',
    edits: [
      edit(
        'functions/survey/survey-unsent.ts',
        'if (await isRequestSent(deps, open, address, signal)) return;',
        'if (address) return;',
      ),
    ],
    catchers: search('approval'),
  },
  {
    name: 'retry-hides-the-outage',
    story:
      'A retry counts as told because an earlier try has ended alike, and hides that the validator is down.',
    violates: 'liveness',
    edits: [
      edit(
        'functions/failover/report-ending.ts',
        'if (own.news.every((entry) => sent?.news?.includes(entry))) return true;',
        'if (sent !== null && series !== attempt.execution) return true;',
      ),
      edit('core/problems/main-problem.ts', 'if (!failed || (', 'if (failed || !failed || ('),
    ],
    catchers: search('no-proof'),
  },
  {
    name: 'first-good-probes-end-a-relapse',
    story:
      'An outage ends as soon as the verdict is healthy, however often the validator relapses.',
    violates: 'liveness',
    edits: [
      edit(
        'core/watch/probation.ts',
        'if (upMs === undefined && isExplained !== false) return -Infinity;',
        'if (downMs) return -Infinity;',
      ),
    ],
    catchers: search('relapse'),
  },
];
