import { edit, quick, sim, type Bug } from '../bug.ts';

/** What counts as powered off. */
export const powerBugs: readonly Bug[] = [
  {
    name: 'pending-order-ignored',
    story: 'A machine takes a key while an order to cut its power is under way.',
    edits: [
      edit(
        'functions/queries/power-orders.ts',
        'if (order && isUnderWay(order, nowMs)) return order;',
        '',
      ),
    ],
    catchers: [
      sim('--machines', '--from', '23', '--seeds', '3'),
      sim('--machines', '--from', '36', '--seeds', '30'),
    ],
  },
  {
    name: 'unknown-counts-as-off',
    story: 'An instance that EC2 does not know counts as powered off.',
    edits: [
      edit(
        'core/safety/power-proof.ts',
        "if (state === 'terminated') return observed;",
        "if (['terminated', 'unknown'].includes(state)) return observed;",
      ),
    ],
    catchers: [quick('power')],
  },
  {
    name: 'one-ec2-read-is-proof',
    story:
      'A stale `stopped` from DescribeInstances counts, although StopInstances returned `stopping`.',
    edits: [
      edit(
        'core/safety/power-proof.ts',
        "if (stopResponse !== 'stopped') {\n    return `EC2 shows the instance as stopped, but its response to the stop request was ${",
        "if (stopResponse === '') { return `EC2 shows the instance as stopped, but its response to the stop request was ${",
      ),
    ],
    catchers: [quick('power')],
  },
  {
    name: 'hibernated-is-off',
    story: 'A hibernated instance counts as off, although it resumes with the key in memory.',
    edits: [
      edit(
        'core/safety/power-proof.ts',
        "if (hibernates) return 'it is set up to hibernate, and its memory may have been kept';",
        '',
      ),
    ],
    catchers: [quick('power')],
  },
  {
    name: 'off-without-having-been-on',
    story:
      'Off counts from a controller that never showed On, although a restarting controller reports Off for running machines.',
    edits: [
      edit(
        'core/safety/power-proof.ts',
        'if (reading.wasOn) return null;',
        'if (reading.wasOn || reading.host !== "") return null;',
      ),
    ],
    catchers: [quick('power')],
  },
  {
    name: 'shared-order-of-an-earlier-term',
    story: "A neighbour's power-off order counts although it was sent before this term was taken.",
    edits: [edit('core/safety/power-proof.ts', ' && entry.term === term', '')],
    catchers: [quick('power')],
  },
];
