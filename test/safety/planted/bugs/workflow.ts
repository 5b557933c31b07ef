import { asl, sim, type Bug, type Catcher, type Edit } from '../bug.ts';

/** The state machine. */

const file = 'statemachines/failover.asl.json';

const of = (
  name: string,
  story: string,
  edits: readonly Omit<Edit, 'file'>[],
  title: string,
  first: readonly Catcher[] = [],
): Bug => ({
  name,
  area: 'workflow',
  story,
  edits: edits.map((edit) => ({ file, ...edit })),
  catchers: [...first, asl(title)],
});

export const workflowBugs: readonly Bug[] = [
  of(
    'second-fence-inherits-waited-time',
    'The time that Verify waited counts for the next fence, so a lease seems to have lapsed at once.',
    [{ find: '"notAfter": null,\n            "waitedMs": 0,', replace: '"notAfter": null,' }],
    'is fenced from nothing',
  ),
  of(
    'release-retries-everything',
    'ReleaseKey must not fail half-way, so it is tried again whatever went wrong (power-tuning retries States.ALL).',
    [
      {
        find: '            "WatermarkUnknown",\n            "CandidateNotReady",\n',
        replace: '            "States.ALL",\n',
      },
    ],
    'no retry names States.ALL, and every retry is bounded',
  ),
  of(
    'unfenced-default-releases',
    'After the deadline the failover must go on, so the default of Fenced is the next step.',
    [
      {
        find: '& $validator %}"\n        }\n      },\n      "Default": "Conclude"\n    },\n    "RequestAttestation"',
        replace:
          '& $validator %}"\n        }\n      },\n      "Default": "ReleaseKey"\n    },\n    "RequestAttestation"',
      },
    ],
    'Unfenceable',
  ),
  of(
    'exhausted-counts-as-fenced',
    'Fence has come to an end, so the key is released: a time-out is taken for proof.',
    [
      {
        find: "{% $states.input.state = 'fenced' %}",
        replace: "{% $states.input.state != 'pending' %}",
      },
    ],
    'Unfenceable',
  ),
  of(
    'expired-approval-takes-the-term',
    'Nobody objected in time, so the plan goes ahead (samples for human approval: no end for the time-out).',
    [
      {
        find: '"next": "{% \'baton failover \' & $validator %}"\n            }\n          },\n          "Next": "Conclude"',
        replace:
          '"next": "{% \'baton failover \' & $validator %}"\n            }\n          },\n          "Next": "TakeTerm"',
        nth: [1, 1],
      },
    ],
    'Expired',
  ),
  of(
    'waits-from-the-start-of-the-execution',
    'The lapse is measured from the start of the execution: the time that people took to approve counts as waited.',
    [
      {
        find: '        "waitedMs": 0,\n        "baseline": null,',
        replace:
          '        "startedMs": "{% $millis() %}",\n        "waitedMs": 0,\n        "baseline": null,',
      },
      {
        find: '          "waitedMs": "{% $waitedMs %}",\n          "approvalId"',
        replace: '          "waitedMs": "{% $millis() - $startedMs %}",\n          "approvalId"',
      },
    ],
    'what Fence has waited is counted from the term, by its own passes',
  ),
  of(
    'waits-for-quiet-count-for-the-lapse',
    'A wait is a wait: what a switchover waited before it took the term counts for the lapse of the guard after it.',
    [
      {
        find: '        "quietMs": "{% $states.input.waitedMs %}"',
        replace: '        "waitedMs": "{% $states.input.waitedMs %}"',
      },
    ],
    'asks again what it was told before, and Fence counts from nothing',
  ),
  of(
    'unseen-is-settled',
    'The key was released, so the candidate will sign: a failover that failed ends as done (power-tuning: a failed run ends SUCCEEDED).',
    [
      {
        find: '\')\') : \'baton failover \' & $validator %}"\n        }\n      },\n      "Default": "Conclude"',
        replace:
          '\')\') : \'baton failover \' & $validator %}"\n        }\n      },\n      "Default": "Settle"',
      },
    ],
    'NotSigning',
    [sim('--seeds', '20')],
  ),
];
