import { edit, quick, test, type Bug } from '../bug.ts';

/** What counts as powered off, and the adapters that cut the power. */
export const powerBugs: readonly Bug[] = [
  {
    name: 'failed-poll-is-a-silent-agent',
    story: 'A throttled poll of the ping counts as a silent agent, so a live machine loses power.',
    edits: [edit('functions/failover/signs-of-life.ts', 'result.failure !== undefined', 'false')],
    catchers: [test('functions/failover/cut-power.test.ts')],
  },
  {
    name: 'power-order-skipped-when-off',
    story: 'A machine that shows Off gets no power-off order, but counts as ordered.',
    edits: [
      edit(
        'adapters/power/redfish.ts',
        "system.PowerState === 'Off' && this.#orders.wasAccepted(request)",
        "system.PowerState === 'Off'",
      ),
    ],
    catchers: [test('adapters/power/redfish.slow.test.ts')],
  },
  {
    name: 'power-order-of-another-term',
    story:
      'A power-off order of an earlier term counts, although the machine may have been started since.',
    edits: [
      edit(
        'adapters/power/switch.ts',
        '`${validator}/${node}/${term}`',
        '`${validator}/${node}/${term > 0}`',
      ),
    ],
    catchers: [test('adapters/power/redfish.slow.test.ts')],
  },
  {
    name: 'power-of-another-machine',
    story: "The machine's UUID is not compared, so a swapped blade answers for the old one.",
    edits: [
      edit(
        'adapters/power/redfish.ts',
        'system.Id !== power.system || system.UUID !== power.uuid',
        'system.Id !== power.system',
      ),
      edit(
        'core/safety/power-proof.ts',
        'if (reading.uuid !== uuid)\n      return',
        'if (reading.uuid === undefined) return',
      ),
    ],
    catchers: [test('adapters/power/redfish.slow.test.ts')],
  },
  {
    name: 'unsigned-webhook-is-trusted',
    story: 'The signature of a webhook response is checked only if there is one.',
    edits: [
      edit(
        'adapters/power/webhook.ts',
        'if (!isSigned(',
        "if (singleHeader(reply.headers['webhook-signature']) !== '' && !isSigned(",
      ),
    ],
    catchers: [test('adapters/power/webhook.test.ts')],
  },
  {
    name: 'webhook-acknowledgement-is-the-state',
    story: "The webhook's acknowledgement of the order counts as the power state.",
    edits: [
      edit(
        'adapters/power/webhook.ts',
        "this.#send('fence.state', target, signal)",
        "this.#send('fence.off', target, signal)",
      ),
    ],
    catchers: [test('adapters/power/webhook.test.ts')],
  },
  {
    name: 'reply-limit-is-not-enforced',
    story: "A controller's reply is read without a size limit.",
    edits: [edit('adapters/power/call.ts', 'if (size > maxBytes)', 'if (size < 0)')],
    catchers: [test('adapters/power/webhook.test.ts')],
  },
  {
    name: 'certificate-is-not-pinned',
    story:
      'The password goes to a controller whose certificate does not match the pinned fingerprint.',
    edits: [
      edit(
        'adapters/power/call.ts',
        'fingerprint === undefined || getFingerprint(socket) === fingerprint',
        'getFingerprint(socket) !== undefined',
      ),
    ],
    catchers: [test('adapters/power/redfish.slow.test.ts')],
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
    catchers: [quick('power'), test('core/safety/power-proof.test.ts')],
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
    catchers: [quick('power'), test('core/safety/power-proof.test.ts')],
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
    catchers: [quick('power'), test('core/safety/power-proof.test.ts')],
  },
  {
    name: 'refused-order-for-a-stopped-machine',
    story: 'A throttled stop order counts as accepted, because the instance is shown as stopped.',
    edits: [
      edit(
        'adapters/power/ec2.ts',
        "if (state === 'terminated') return true;",
        "if (state === 'terminated' || state === 'stopped') return true;",
      ),
    ],
    catchers: [test('adapters/power/ec2.test.ts')],
  },
  {
    name: 'stop-response-of-another-term',
    story:
      'A `stopped` response from an earlier term counts, although the machine has signed since.',
    edits: [edit('adapters/power/ec2.ts', '`${validator}/${term}`', '`${validator}/${term > 0}`')],
    catchers: [test('adapters/power/ec2.test.ts')],
  },
  {
    name: 'ec2-stop-on-every-poll',
    story: 'StopInstances is sent on every poll, until EC2 throttles the whole fleet.',
    edits: [edit('adapters/power/ec2.ts', 'durationMs(1_000)', 'durationMs(0)')],
    catchers: [test('adapters/power/ec2.test.ts')],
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
    catchers: [quick('power'), test('core/safety/power-proof.test.ts')],
  },
  {
    name: 'any-400-means-already-off',
    story:
      'Every HTTP 400 counts as "already off", although a controller also returns it for an order that it does not understand.',
    edits: [
      edit(
        'adapters/power/redfish.ts',
        'if (status !== 400) return false;',
        'if (status === 400) return true;',
      ),
    ],
    catchers: [test('adapters/power/redfish.slow.test.ts')],
  },
  {
    name: 'session-leaks-after-an-error',
    story: 'An error leaves the Redfish session open, until the controller has no sessions left.',
    edits: [
      edit(
        'adapters/power/redfish-session.ts',
        'await session.logOut();\n      if (error instanceof SessionExpired)',
        'if (error instanceof SessionExpired)',
      ),
    ],
    catchers: [test('adapters/power/redfish.slow.test.ts')],
  },
  {
    name: 'unknown-neighbour-has-stopped',
    story: 'A validator on the same machine that Watch cannot observe counts as stopped.',
    edits: [
      edit('core/failover/neighbours.ts', "verdict === 'failing' ||", 'verdict !== undefined ||'),
    ],
    catchers: [test('core/failover/neighbours.test.ts')],
  },
  {
    name: 'prepared-neighbour-is-powered-off',
    story: 'A validator that signs with its own key has no lease, so its machine counts as idle.',
    edits: [
      edit('core/failover/neighbours.ts', 'return hasOwnKeyThere(neighbour);', 'return false;'),
    ],
    catchers: [test('functions/failover/cut-power.test.ts')],
  },
  {
    name: 'any-approval-allows-a-shared-cut',
    story: 'An approval allows the cut of a shared machine, whichever validators it names.',
    edits: [edit('core/failover/neighbours.ts', 'isForThisCut && namesAll', 'isForThisCut')],
    catchers: [test('core/failover/neighbours.test.ts')],
  },
  {
    name: 'shared-order-of-an-earlier-term',
    story: "A neighbour's power-off order counts although it was sent before this term was taken.",
    edits: [edit('core/safety/power-proof.ts', ' && entry.term === term', '')],
    catchers: [quick('power'), test('core/safety/power-proof.test.ts')],
  },
  {
    name: 'shared-order-for-a-later-term',
    story: 'An order is recorded for the term that a neighbour has not taken yet.',
    edits: [
      edit('core/failover/shared-power.ts', "lease?.phase !== 'FENCING' ||", '!lease ||'),
      edit(
        'core/failover/shared-power.ts',
        'term: lease.term }',
        "term: term.parse(lease.term + Number(lease.phase === 'HELD')) }",
      ),
    ],
    catchers: [test('functions/failover/share-order.integration.test.ts')],
  },
  {
    name: 'list-outlives-the-outage',
    story:
      'The approval for a lost machine still moves validators and cuts power after its return.',
    edits: [edit('functions/queries/incident.ts', 'silent.every(Boolean)', 'silent.length > 0')],
    catchers: [test('functions/failover/lost-machine.test.ts')],
  },
  {
    name: 'uncontrolled-signer-is-powered-on',
    story:
      'Baton boots a fenced machine whose container may start with the keys that it has stored.',
    edits: [edit('core/failover/power-on.ts', 'if (input.hasUncontrolledSigner)', 'if (false)')],
    catchers: [test('core/failover/power-on.test.ts')],
  },
];
