import { describe, expect, test } from 'vitest';
import { providerKinds } from '../../../support/power/providers.ts';
import { listAttempts } from '../on-call.ts';
import { advance } from '../unattended.ts';
import type { ClientEvent } from './events.ts';
import { faults } from './faults.ts';
import { driverNames, models, type DriverName } from './models.ts';
import { drawBasePlan, drawPlan, type Plan, type Step } from './plan.ts';
import { simulateDriver, withDeployment, type DriverOutcome } from './simulate.ts';

const step = (id: string, target: Step['target'] = 'holder'): Step => {
  const event = faults.find((fault) => fault.id === id);
  if (!event) throw new Error(`there is no fault ${id}`);
  return { event, target, afterMs: 1_000 };
};

const run = (name: DriverName, steps: Step[], changes: Partial<Plan>): Promise<DriverOutcome> =>
  simulateDriver({
    model: models[name],
    seed: 1,
    setup: 'auto',
    policy: 'hold',
    hosting: 'unswitched',
    attester: 'absent',
    pace: { loadMs: 100, replayMs: 0, stopMs: 100, adminMs: 10 },
    steps,
    ...changes,
  });

test.each(driverNames)('200 seeds of %s draw every fault, provider and operator', (name) => {
  const plans = Array.from({ length: 200 }, (_, index) => drawPlan(models[name], index + 1));
  const drawn = new Set(
    plans.flatMap(({ hosting, attester, steps }) => [
      hosting,
      attester,
      ...steps.map(({ event }) => event.id),
    ]),
  );
  const ids = faults.map(({ id }) => id);
  const expected = [...ids, ...providerKinds, 'powers-off', 'fences', 'careless'];
  expect(expected.filter((one) => !drawn.has(one))).toEqual([]);
});

test.each(['powers-off', 'fences', 'careless'] as const)(
  'a cut-off holder is replaced and becomes a standby, with the operator "%s"',
  async (attester) => {
    const steps = [step('isolation'), step('operator-failover')];
    expect(await run('cometbft', steps, { attester })).toMatchObject({
      findings: [],
      exemption: null,
      proofs: ['attested'],
    });
  },
);

test("a restart that a cut-off guard's own stop cancels does not keep the client down", async () => {
  const restart = step('operator-kill-restart');
  const event: ClientEvent = {
    ...restart.event,
    begin: (machine, deployment) => {
      // The guard is then still importing the keys.
      if (machine.process.stage === 'running') {
        deployment.after(2_500, () => restart.event.begin(machine, deployment));
      } else deployment.after(100, () => event.begin(machine, deployment));
    },
  };
  const steps = [
    step('isolation'),
    { ...restart, afterMs: 20_000 },
    { ...restart, event, afterMs: 0 },
  ];
  const pace = { loadMs: 40, replayMs: 0, stopMs: 600, adminMs: 800 };
  const { findings } = await run('ethereum-keymanager', steps, { setup: 'unanswered', pace });
  expect(findings).toEqual([]);
});

test.each(['polkadot-distinct-keys', 'polkadot-insert-key'] as const)(
  'a crashed node that is started by hand, under a new guard without AWS, does not vote twice: %s',
  async (name) => {
    const event: ClientEvent = {
      id: 'early-start',
      title: 'The start comes while the new guard waits for its first response',
      begin: (machine, deployment) => {
        const { world, model, nowMs } = deployment;
        const nextVoteMs = 2 * model.tickMs - (nowMs % model.tickMs);
        world.injectFault(machine.id, 'cutAwsOut', 60_000);
        deployment.after(nextVoteMs - 3_000, () => machine.systemd.kill());
        deployment.after(nextVoteMs - 2_000, () => machine.restartGuard());
        deployment.after(nextVoteMs - 500, () => deployment.startByHand(machine, 'start'));
        deployment.after(60_000);
      },
    };
    const steps = [{ event, target: 'holder', afterMs: 0 }] as const;
    expect(await run(name, [...steps], { setup: 'unanswered' })).toMatchObject({ findings: [] });
  },
);

test('a holder whose guard restarts during a crash loop becomes a standby again', async () => {
  const event: ClientEvent = {
    id: 'restart-in-loop',
    title: 'The new guard sees the client crash only while it loads',
    begin: (machine, deployment) => {
      machine.process.end('crash', 1);
      deployment.after(5_000, () => machine.killGuard());
      for (let afterMs = 1_000; afterMs < 180_000; afterMs += 1_000) {
        deployment.after(afterMs, () => {
          if (machine.process.stage === 'down') return;
          deployment.extraStarts += 1;
          machine.process.end('crash', 1);
        });
      }
    },
  };
  const pace = { loadMs: 5_000, replayMs: 0, stopMs: 100, adminMs: 10 };
  const steps = [{ event, target: 'holder', afterMs: 0 }] as const;
  expect(await run('ethereum-keymanager', [...steps], { pace })).toMatchObject({
    findings: [],
    proofs: ['relinquished'],
  });
});

describe('while a standby signs with distinct keys', () => {
  const loseHolder = (changes: Partial<Plan>): Promise<DriverOutcome> =>
    run('polkadot-distinct-keys', [step('machine-lost')], { setup: 'approve', ...changes });

  test.each(providerKinds)('%s can prove that a lost holder is off', async (hosting) => {
    expect(await loseHolder({ hosting })).toMatchObject({ findings: [], proofs: ['powered-off'] });
  });

  test('a lost holder without a proof does not get the lease back', async () => {
    const event: ClientEvent = {
      id: 'wait',
      title: 'The switch fails, the attestation expires, and Watch tries again',
      begin: (_, deployment) => {
        for (const server of deployment.hosting.servers) server.fault = 'ignores';
        deployment.after(3_000_000);
      },
    };
    const steps = [step('machine-lost'), { event, target: 'standby', afterMs: 0 }] as const;
    const { lines } = await run('polkadot-distinct-keys', [...steps], {
      setup: 'approve',
      hosting: 'latitude',
    });
    const terms = lines.flatMap((line) => /Lease: term \d+ (\w+)/.exec(line)?.[1] ?? []);
    expect(terms.length).toBeGreaterThan(1);
    expect(new Set(terms)).toEqual(new Set(['FENCING']));
  });
});

test('a server that a slow order cuts in quarantine, after its units have started, gets its power back', async () => {
  const event: ClientEvent = {
    id: 'late-cut',
    title: 'The holder returns before the order takes effect, but its client needs longer',
    begin: (machine, deployment) => {
      machine.crash('a power cut');
      machine.process.pace = { ...machine.process.pace, loadMs: 150_000 };
      deployment.after(60_000, () => machine.boot());
    },
  };
  const { findings } = await run('cometbft', [{ event, target: 'holder', afterMs: 0 }], {
    hosting: 'ovh',
  });
  expect(findings).toEqual([]);
});

test('a daemon whose machine returns from a power cut in time to relinquish needs no readmission', async () => {
  const plan = drawBasePlan(models.systemd, 9_019);
  let proofs: readonly string[] = [];
  // The returning guard races the fence command, and the seed decides which one wins.
  for (let seed = plan.seed; seed < plan.seed + 30 && !proofs.includes('relinquished'); seed += 1) {
    const outcome = await simulateDriver({ ...plan, seed });
    expect(outcome).toMatchObject({ findings: [], exemption: null });
    ({ proofs } = outcome);
  }
  expect(proofs).toEqual(['relinquished']);
});

test.each([270_102_007, 270_102_083])(
  'a new holder whose client is back just before its fence needs no readmission: seed %i',
  async (seed) => {
    expect(await simulateDriver(drawBasePlan(models.solana, seed))).toMatchObject({
      findings: [],
      exemption: null,
    });
  },
);

test('a new holder that loses its power, and returns in time to relinquish, needs no readmission', async () => {
  expect(await simulateDriver(drawBasePlan(models.lightning, 270_104_022))).toMatchObject({
    findings: [],
    exemption: null,
  });
});

test.each([
  ['systemd', 270_109_180, 'it signs again after an outage of the table'],
  ['lightning', 270_109_039, 'its guard is slow to open a new term'],
  ['lightning', 270_109_071, 'Watch has missed the silence of its guard'],
] as const)('a daemon that has not failed needs no readmission: %s, %i, %s', async (name, seed) => {
  expect(await simulateDriver(drawPlan(models[name], seed))).toMatchObject({
    findings: [],
    exemption: null,
  });
});

test('a daemon that keeps crashing between two duties awaits its readmission', async () => {
  expect(await simulateDriver(drawBasePlan(models.lightning, 270_104_088))).toMatchObject({
    findings: [],
    exemption: 'needsReadmit',
  });
});

test('a first holder that cannot open its key is not taken for one that is getting ready', () => {
  const plan = { ...drawBasePlan(models.cometbft, 1), setup: 'auto' } as const;
  return withDeployment(plan, async (deployment) => {
    const { world } = deployment;
    world.takeAway('kms', 3_600_000, 'errors');
    deployment.boot();
    await advance(world, world.config.timing.verifyDeadlineMs + 60_000);
    expect(deployment.signers.size).toBe(0);
    expect(listAttempts(world)).not.toEqual([]);
  });
});

describe('a run that needs an operator', () => {
  const holderLost = step('machine-lost');
  const standbyLost = step('machine-lost', 'standby');

  test.each([
    ['noProof', [holderLost], {}],
    ['unanswered', [holderLost], { setup: 'unanswered' }],
    ['noHealthyNode', [standbyLost, holderLost], {}],
    ['standbyLost', [holderLost], { hosting: 'ovh' }],
  ] as const)('has alerted one: %s', async (exemption, steps, changes) => {
    expect(await run('systemd', [...steps], changes)).toMatchObject({ findings: [], exemption });
  });

  test('fails if no page arrives', async () => {
    const event: ClientEvent = {
      id: 'no-pages',
      title: 'No notice is urgent',
      begin: (_, { world: { topic } }) => {
        const publish = topic.publish.bind(topic);
        const MessageAttributes = {
          kind: { StringValue: 'trouble' },
          severity: { StringValue: 'info' },
        };
        topic.publish = (input) => publish({ ...input, MessageAttributes });
      },
    };
    const { findings } = await run('systemd', [{ ...holderLost, event }, holderLost], {
      setup: 'unanswered',
    });
    expect(findings).toMatchObject([{ code: 'NotPaged' }]);
  });
});
