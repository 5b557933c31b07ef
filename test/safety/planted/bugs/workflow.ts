import { edit, sim, test, type Bug } from '../bug.ts';

/** The definition of the failover state machine. */
export const workflowBugs: readonly Bug[] = [
  {
    name: 'second-fence-inherits-waited-time',
    story:
      'The time that Verify waited counts for the next fence, so a lease appears to have lapsed immediately.',
    edits: [
      edit(
        'statemachines/failover.asl.json',
        '"notAfter": null,\n            "waitedMs": 0,',
        '"notAfter": null,',
      ),
    ],
    catchers: [test('test/infra/asl/failover.test.ts')],
  },
  {
    name: 'release-retries-everything',
    story: 'ReleaseKey is retried on every error.',
    edits: [
      edit('statemachines/failover.asl.json', "$end.thrown.error = 'KeyServiceFailed' and ", ''),
    ],
    catchers: [test('test/infra/asl/failover.test.ts')],
  },
  {
    name: 'dead-holder-is-reinstated',
    story: 'A failed release reinstates the holder unseen, and so discards the only proof.',
    edits: [edit('functions/failover/reinstate.ts', 'input.ifAlive === true &&', 'false &&')],
    catchers: [test('functions/failover/resume.test.ts')],
  },
  {
    name: 'unfenced-default-releases',
    story: 'The default branch of Fenced goes to ReleaseKey.',
    edits: [
      edit(
        'statemachines/failover.asl.json',
        '& $validator %}"\n        }\n      },\n      "Default": "Conclude"\n    },\n    "RequestAttestation"',
        '& $validator %}"\n        }\n      },\n      "Default": "ReleaseKey"\n    },\n    "RequestAttestation"',
      ),
    ],
    catchers: [test('test/infra/asl/failover.test.ts')],
  },
  {
    name: 'exhausted-counts-as-fenced',
    story: 'A fence that ran out of time counts as proof.',
    edits: [
      edit(
        'statemachines/failover.asl.json',
        "{% $states.input.state = 'fenced' %}",
        "{% $states.input.state != 'pending' %}",
      ),
    ],
    catchers: [test('test/infra/asl/failover.test.ts')],
  },
  {
    name: 'expired-approval-takes-the-term',
    story: 'An expired approval continues to TakeTerm.',
    edits: [
      edit(
        'statemachines/failover.asl.json',
        '"next": "{% \'baton failover \' & $validator %}"\n            }\n          },\n          "Next": "Conclude"',
        '"next": "{% \'baton failover \' & $validator %}"\n            }\n          },\n          "Next": "TakeTerm"',
        [1, 1],
      ),
    ],
    catchers: [test('test/infra/asl/failover.test.ts')],
  },
  {
    name: 'waits-from-the-start-of-the-execution',
    story:
      'The lapse is measured from the start of the execution, so the wait for approval counts.',
    edits: [
      edit(
        'statemachines/failover.asl.json',
        '        "waitedMs": 0,\n        "baseline": null,\n        "reinstated"',
        '        "startedMs": "{% $millis() %}",\n        "waitedMs": 0,\n        "baseline": null,\n        "reinstated"',
      ),
      edit(
        'statemachines/failover.asl.json',
        '          "waitedMs": "{% $waitedMs %}",\n          "approvalId"',
        '          "waitedMs": "{% $millis() - $startedMs %}",\n          "approvalId"',
      ),
    ],
    catchers: [test('test/infra/asl/failover.test.ts')],
  },
  {
    name: 'waits-for-quiet-count-for-the-lapse',
    story: "A switchover's wait for a quiet time counts toward the lapse.",
    edits: [
      edit(
        'statemachines/failover.asl.json',
        '        "quietMs": "{% $states.input.waitedMs %}"',
        '        "waitedMs": "{% $states.input.waitedMs %}"',
      ),
    ],
    catchers: [test('test/infra/asl/failover.test.ts')],
  },
  {
    name: 'unverified-is-settled',
    story: 'A failover whose new holder never signs ends as a success.',
    edits: [
      edit(
        'statemachines/failover.asl.json',
        '$advice : \'baton failover \' & $validator %}"\n        }\n      },\n      "Default": "Conclude"',
        '$advice : \'baton failover \' & $validator %}"\n        }\n      },\n      "Default": "Settle"',
      ),
    ],
    catchers: [
      sim('--seed', '1', '--scenario', 'reinstated', '--fault', 'enter Reinstate#1=amber_crash'),
      test('test/infra/asl/failover.test.ts'),
    ],
  },
];
