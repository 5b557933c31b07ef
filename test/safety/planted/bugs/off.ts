import { bugsOf, quick, type Bug } from '../bug.ts';

/**
 * Power that is said to be off while the key lives on: in a machine that runs, or in a memory that
 * was kept.
 */

const rules = 'core/safety/power-proof.ts';
const ruleTests = 'core/safety/power-proof.test.ts';
const ec2 = 'adapters/power/ec2.ts';
const ec2Tests = 'adapters/power/ec2.test.ts';
const redfishTests = 'adapters/power/redfish.slow.test.ts';
const preflight = 'guard/preflight.ts';
const preflightTests = 'guard/preflight.test.ts';

const of = bugsOf('evidence');

export const offBugs: readonly Bug[] = [
  of(
    'stopping-counts-as-off',
    'EC2 has taken the order and shows `stopping`: the rest is a matter of seconds, and the failover is urgent.',
    [
      {
        file: rules,
        find: "if (state !== 'stopped') return",
        replace: "if (!['stopped', 'stopping', 'shutting-down'].includes(state)) return",
      },
    ],
    ruleTests,
    "'stopping' is none",
  ),
  of(
    'unknown-counts-as-off',
    'EC2 does not know the machine any more, so it is gone: silence is taken for proof.',
    [
      {
        file: rules,
        find: "if (state === 'terminated') return told;",
        replace: "if (['terminated', 'unknown'].includes(state)) return told;",
      },
    ],
    ruleTests,
    "'unknown' is none",
    [quick('power')],
  ),
  of(
    'power-of-another-node',
    'The state was asked for one machine only, so the answer is not compared with the recorded active.',
    [
      {
        file: rules,
        find: 'if (shown.node !== lease.holder)',
        replace: 'if (!/^m?i-/.test(shown.node))',
      },
    ],
    ruleTests,
    'the state of another instance is none',
  ),
  of(
    'one-look-of-ec2-is-proof',
    'EC2 shows the instance as stopped, so it is; the view is of before it was started again, and the answer to the order said `stopping`.',
    [
      {
        file: rules,
        find: "  if (answered !== 'stopped') { return `EC2 shows",
        replace: "  if (answered === '') { return `EC2 shows",
      },
    ],
    ruleTests,
    'one look that its answer to the order contradicts',
    [quick('power')],
  ),
  of(
    'hibernated-is-off',
    'A hibernated instance is stopped, and what is stopped has lost its memory; started again, its validator signs on.',
    [
      {
        file: rules,
        find: "  if (hibernates) return 'it is set up to hibernate, and its memory may have been kept';\n",
        replace: '',
      },
    ],
    ruleTests,
    'an instance that is set up to hibernate is none',
    [quick('power')],
  ),
  of(
    'interrupted-spot-is-off',
    'EC2 itself has stopped the Spot instance, which is better than an order; it may have hibernated it, and starts it again by itself.',
    [
      {
        file: rules,
        find: 'if (spot && reason !== orderedReason)',
        replace: "if (spot && reason === 'Server.Hibernated')",
      },
    ],
    ruleTests,
    'an instance that EC2 interrupted is none',
  ),
  of(
    'refused-order-for-a-stopped-machine',
    'EC2 refused the order and shows the machine as stopped, so there is nothing left to cut; it refused because it was asked too often.',
    [
      {
        file: ec2,
        find: "if (state === 'terminated') return true;",
        replace: "if (state === 'terminated' || state === 'stopped') return true;",
      },
    ],
    ec2Tests,
    "that is refused for a 'stopped' machine is none",
  ),
  of(
    'answer-of-another-term',
    'EC2 has said `stopped` in its answer to an order; that this was in another term, and the machine has signed since, is not looked at.',
    [{ file: ec2, find: '`${validator}/${term}`', replace: '`${validator}/${term > 0}`' }],
    ec2Tests,
    'answered in another term says nothing about this one',
  ),
  of(
    'ec2-ordered-at-each-look',
    'One more order does no harm; four a second for each validator of a fleet, and EC2 refuses them all.',
    [{ file: ec2, find: 'durationMs(1_000)', replace: 'durationMs(0)' }],
    ec2Tests,
    'is given once a second at most, however often it is refused',
  ),
  of(
    'called-off-before-it-was-asked',
    'An order was taken and the controller says Off; it has just started anew itself, and says so of every machine that runs.',
    [
      {
        file: rules,
        find: '  if (said.wasOn) return null;\n',
        replace: '  if (said.wasOn || said.host !== "") return null;\n',
      },
    ],
    ruleTests,
    'is not known to be off while its chassis is On',
    [quick('power')],
  ),
  of(
    'any-400-is-nothing-to-do',
    'A controller refuses with 400 to switch off what is off; it answers so to every order that it does not understand.',
    [
      {
        file: 'adapters/power/redfish.ts',
        find: 'if (status !== 400) return false;',
        replace: 'if (status === 400) return true;',
      },
    ],
    redfishTests,
    '400 is also the answer to an order that was not understood',
  ),
  of(
    'session-left-after-an-error',
    'What went wrong is told at once; the session is left to its half hour, and after four errors nobody gets in.',
    [
      {
        file: 'adapters/power/redfish-session.ts',
        find: '      await session.leave();\n      if (error instanceof Forgotten)',
        replace: '      if (error instanceof Forgotten)',
      },
    ],
    redfishTests,
    'one is ended after an error',
  ),
  of(
    'dry-run-is-enough',
    'EC2 says that the order would have succeeded; it has looked at the rights of the caller, and not at the stop protection of the machine.',
    [{ file: 'adapters/aws/stoppable.ts', find: 'return on\n', replace: 'return on === null\n' }],
    'local/aws/ec2.test.ts',
    'refuses stop protection, as the order is',
  ),
  of(
    'guard-where-memory-is-written',
    'The swap is off, so no key gets to a disk; it is turned on for the hibernation.',
    [
      {
        file: preflight,
        find: "  ...told('HibernationUnsafe', hibernationFaults, asked),\n",
        replace: '',
      },
    ],
    preflightTests,
    'a machine that is set up to hibernate',
  ),
  of(
    'no-guard-where-it-merely-could',
    'The kernel knows where it would resume from, so the machine hibernates; every installer that makes a swap writes that line.',
    [
      {
        file: 'guard/hibernation.ts',
        find: "options.get('resume_offset')",
        replace: "options.get('resume')?.replace(/^/, '1')",
      },
    ],
    preflightTests,
    'a machine that merely could, as installers leave it is taken',
  ),
];
