import { edit, test, type Bug } from '../bug.ts';

const decision = 'core/reconcile/drain.ts';
const decisionTest = test('core/reconcile/drain.test.ts');
const driverTest = test('functions/watch/drain-driver.integration.test.ts');

/** The waves of a drain, and "safe to reboot". */
export const drainBugs: readonly Bug[] = [
  {
    name: 'drain-ignores-a-failure',
    story: 'A drain does not stop when one of its moves has failed.',
    edits: [edit(decision, 'findFailure(observed, progress) ?? findHold(', 'findHold(')],
    catchers: [decisionTest],
  },
  {
    name: 'wave-starts-before-signatures',
    story: 'The next wave starts when the key is released, before the new holder has signed.',
    edits: [
      edit(
        'core/drain/moves.ts',
        "lease.phase === 'HELD' && lease.holder === to",
        'lease.holder === to',
      ),
    ],
    catchers: [decisionTest],
  },
  {
    name: 'safe-before-strict-exclusion',
    story: 'A machine is declared safe to reboot while it is still the last resort.',
    edits: [
      edit(
        decision,
        "if (getStrictSinceMs(observed) === undefined) return { kind: 'exclude-strictly' };",
        '',
      ),
    ],
    catchers: [decisionTest],
  },
  {
    name: 'safe-despite-a-running-execution',
    story: 'A machine is declared safe while an execution may be taking a term towards it.',
    edits: [
      edit(
        'functions/watch/observe-drain.ts',
        'isQuiet ? [] : await findContenders(deps, facts, signal)',
        '[] as string[]',
      ),
    ],
    catchers: [driverTest],
  },
  {
    name: 'safe-from-earlier-leases',
    story: 'The leases are not read again after the search for running executions.',
    edits: [
      edit(
        'functions/watch/observe-drain.ts',
        'await readMachineFacts(deps, facts.drain, signal)',
        'facts.machines as MachineFacts',
      ),
    ],
    catchers: [driverTest],
  },
  {
    name: 'safe-despite-an-arriving-key',
    story: 'The candidate of an unfinished move does not count as being on its machine.',
    edits: [
      edit(
        'core/drain/obstacles.ts',
        '!isHolder && !isOn(scope.drain, lease.candidate)',
        '!isHolder',
      ),
    ],
    catchers: [test('core/drain/obstacles.test.ts')],
  },
  {
    name: 'dead-peer-counts-as-ready',
    story: 'The last report of a dead member lets the only signing member be rebooted.',
    edits: [
      edit(
        'functions/watch/observe-drain.ts',
        'await verifyPeers(deps, facts, machines, signal)',
        'machines',
      ),
    ],
    catchers: [driverTest],
  },
];
