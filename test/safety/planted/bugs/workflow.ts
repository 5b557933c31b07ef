import { edit, sim, type Bug } from '../bug.ts';

/** The definition of the failover state machine. */
export const workflowBugs: readonly Bug[] = [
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
    ],
  },
];
