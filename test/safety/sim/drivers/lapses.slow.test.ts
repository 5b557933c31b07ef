import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import { doctor } from '../../../../cli/commands/doctor/doctor.ts';
import { status } from '../../../../cli/commands/status/status.ts';
import { failover } from '../../../../cli/operations/move/failover.ts';
import { lapseMs } from '../../../../core/safety/timing.ts';
import { validator } from '../enrolment.ts';
import { listAttempts } from '../on-call.ts';
import { robin } from '../operators.ts';
import { advance } from '../unattended.ts';
import type { ClientMachine } from './client-machine.ts';
import type { Deployment } from './deployment.ts';
import { SimEnvironment } from './environment.ts';
import { machineLoss } from './faults.ts';
import { driverNames, models, type DriverName } from './models.ts';
import { isAccepted } from './obedient/set-ups.ts';
import type { Plan } from './plan.ts';
import { settle, withDeployment } from './simulate.ts';

/**
 * Where the doctor promises a lapse, a failover gets it. No node has a power switch, and nobody
 * attests, so the lapse is the only proof of a lost holder.
 */

const minuteMs = 60_000;
const setUp = {
  setup: 'approve',
  policy: 'stop',
  hosting: 'unswitched',
  evidence: ['relinquished', 'stopped', 'lapsed'],
} as const;
const withAttestation = [...setUp.evidence, 'attested'] as const;
const names = driverNames.filter((name) => isAccepted(models[name], setUp));
/** The verdict, the approval and the new holder's start. Ethereum also skips up to two epochs. */
const moveMs: Partial<Record<DriverName, number>> = {
  cometbft: 70_000,
  'ethereum-signer': 17 * minuteMs,
};

const play = (
  name: DriverName,
  changes: Partial<Plan>,
  story: (deployment: Deployment) => Promise<void>,
  prepare?: (deployment: Deployment) => void,
): Promise<void> => {
  const pace = { loadMs: 100, replayMs: 0, stopMs: 100, adminMs: 10 };
  const common = { model: models[name], seed: 1, attester: 'absent', pace, steps: [] } as const;
  return withDeployment({ ...setUp, ...common, ...changes }, async (deployment) => {
    prepare?.(deployment);
    deployment.boot();
    deployment.startSurvey();
    expect(await settle(deployment)).toBe(true);
    // A guard that has just started assumes a promise.
    await advance(deployment.world, 100_000);
    deployment.missedMs = 0;
    await story(deployment);
    expect([deployment.world.violations, deployment.network.countConflicts()]).toEqual([[], 0]);
  });
};

const getMachine = ({ machines }: Deployment, name: string): ClientMachine =>
  machines.find((machine) => machine.name === name) as ClientMachine;

const listEnds = ({ world }: Deployment): (string | undefined)[] =>
  listAttempts(world).map(({ end }) => end?.code ?? end?.name);

/** What the doctor and the status say about the loss of the holder's machine. */
const readForecast = async (deployment: Deployment) => {
  const environment = new SimEnvironment(deployment);
  const checked = await environment.type(robin, (context) => doctor(context, validator, {}));
  const shown = await environment.type(robin, (context) => status(context, validator, {}));
  const [entry] = 'validators' in shown.json ? shown.json.validators : [];
  return {
    loss: checked.json.findings.find(({ check }) => check === 'machine-loss')?.state,
    hasObstacle: entry?.obstacles?.some(({ code }) => code === 'NoProof') ?? false,
  };
};
const promised = { loss: 'ok', hasObstacle: false };

/** Waits until another node signs. @returns that node, and the proof with which it got the key. */
const awaitMove = async (deployment: Deployment, from: ClientMachine) => {
  const { world } = deployment;
  let proof: string | undefined;
  world.writeListeners.push(({ pk }) => {
    if (pk === itemKeys.lease(validator)) proof ??= world.lease().evidence?.kind;
  });
  await advance(world, 30 * minuteMs, () => world.lease().phase === 'FENCING');
  proof = undefined;
  await advance(world, 30 * minuteMs, () => deployment.lastSigner !== from);
  return { signer: deployment.lastSigner?.name, proof };
};

/** @param options.to an operator requests the failover, to this node. */
const loseHolder = async (deployment: Deployment, { to }: { to?: string } = {}) => {
  const { holder } = deployment;
  machineLoss.begin(holder, deployment);
  if (to !== undefined) {
    const options = { kind: 'failover', to, reason: 'By hand.', wait: false } as const;
    await new SimEnvironment(deployment).type(robin, (context) =>
      failover(context, validator, options),
    );
  }
  return awaitMove(deployment, holder);
};

/** Each restart comes while the guard still assumes a promise of its predecessor. */
const restartTwice = async (deployment: Deployment, gapMs: number): Promise<void> => {
  for (const waitMs of [gapMs, 100_000]) {
    getMachine(deployment, 'birch').restartGuard();
    await advance(deployment.world, waitMs);
  }
};

/** The machine has no identity, so its next guard cannot rule out that a copy goes on promising. */
const cutStandbysPower = async (deployment: Deployment): Promise<void> => {
  const birch = getMachine(deployment, 'birch');
  birch.identity = null;
  birch.crash('its power fails');
  await advance(deployment.world, 1_000);
  birch.boot();
  // The status shows an obstacle once its notice has been sent.
  await advance(deployment.world, 16 * minuteMs);
};

test('the guard is the signer on two drivers', () => {
  expect(names).toEqual(Object.keys(moveMs));
});

describe.each(names)('%s', (name) => {
  const expectCost = ({ missedMs, world }: Deployment, extraMs = 0): void => {
    const { timing } = world.config;
    expect(missedMs).toBeLessThan(lapseMs(timing.leaseMs, timing) + (moveMs[name] ?? 0) + extraMs);
  };

  test.each<[string, Partial<Plan>]>([
    ['the default lease', {}],
    ['a lease that outlasts the fence', { timing: { leaseMs: 120_000 } }],
    ['the same beside attestations', { timing: { leaseMs: 120_000 }, evidence: withAttestation }],
    ['the longest lapse', { timing: { leaseMs: 600_000, drift: 0.2, marginMs: 60_000 } }],
  ])('one failover gets the lapse with %s', (_, changes) =>
    play(name, changes, async (deployment) => {
      expect(await readForecast(deployment)).toEqual(promised);
      expect(await loseHolder(deployment)).toEqual({
        signer: 'birch',
        proof: 'lapsed',
      });
      expect(deployment.world.lease().term).toBe(2);
      expectCost(deployment);
    }),
  );

  test.each([
    ['powers-off', 'attested', 0],
    ['absent', 'lapsed', 9 * minuteMs],
  ] as const)('a distant lapse lets an approver (%s) attest first', (attester, proof, extraMs) =>
    play(
      name,
      { timing: { leaseMs: 240_000 }, evidence: withAttestation, attester },
      async (deployment) => {
        expect(await loseHolder(deployment)).toEqual({ signer: 'birch', proof });
        expectCost(deployment, extraMs);
      },
    ),
  );

  test('a distant lapse does not delay a power cut', () =>
    play(
      name,
      { timing: { leaseMs: 600_000 }, hosting: 'ec2', evidence: ['lapsed', 'powered-off'] },
      async (deployment) => {
        expect(await loseHolder(deployment)).toEqual({ signer: 'birch', proof: 'powered-off' });
        expectCost(deployment, -10 * minuteMs);
      },
    ));

  test.each([
    [['birch', 'cedar'], 'birch'],
    [['cedar'], 'cedar'],
  ])('with the peers %j, the key goes to %s', (peers, signer) =>
    play(
      name,
      { policy: 'ask', nodes: 3 },
      async (deployment) => {
        expect(await loseHolder(deployment)).toEqual({ signer, proof: 'lapsed' });
        expectCost(deployment);
      },
      (deployment) =>
        getMachine(deployment, 'amber').setPeers(peers.map((peer) => getMachine(deployment, peer))),
    ),
  );

  test('the retry leaves a node that an operator chose, and that gets no lapse', () =>
    play(
      name,
      { policy: 'ask', nodes: 3 },
      async (deployment) => {
        expect(await loseHolder(deployment, { to: 'birch' })).toEqual({
          signer: 'cedar',
          proof: 'lapsed',
        });
        expect(listEnds(deployment).slice(0, -1)).toEqual(['Unfenceable']);
        expectCost(deployment, 3 * minuteMs);
      },
      (deployment) => getMachine(deployment, 'amber').setPeers([getMachine(deployment, 'cedar')]),
    ));

  test.each([150_000, 45_000])("a standby's guard restarts twice, %i ms apart", (gapMs) =>
    play(name, { policy: 'ask' }, async (deployment) => {
      await restartTwice(deployment, gapMs);
      expect(await readForecast(deployment)).toEqual(promised);
      expect(await loseHolder(deployment)).toEqual({ signer: 'birch', proof: 'lapsed' });
      expectCost(deployment);
    }),
  );

  test('a standby that cannot rule out a promise is passed over', () =>
    play(name, { policy: 'ask', nodes: 3 }, async (deployment) => {
      await cutStandbysPower(deployment);
      expect(await readForecast(deployment)).toEqual(promised);
      expect(await loseHolder(deployment)).toEqual({ signer: 'cedar', proof: 'lapsed' });
    }));

  test.each([
    [false, 'birch'],
    [true, 'amber'],
  ])(
    'a switchover from a holder on promises (its standby in doubt: %s) ends on %s',
    (inDoubt, signer) =>
      play(name, { policy: 'ask' }, async (deployment) => {
        const { world, holder } = deployment;
        if (inDoubt) await cutStandbysPower(deployment);
        expect(await readForecast(deployment)).toEqual(
          inDoubt ? { loss: 'warn', hasObstacle: true } : promised,
        );
        world.injectFault(holder.id, 'cutAws', 30 * minuteMs);
        await advance(world, minuteMs);
        deployment.requestMove();
        await advance(world, 20 * minuteMs, () => deployment.lastSigner !== holder);
        expect(deployment.lastSigner?.name).toBe(signer);
        if (inDoubt)
          expect([deployment.missedMs, listEnds(deployment)]).toEqual([0, ['EvidenceImpossible']]);
        else expectCost(deployment);
      }),
  );

  describe.each(['stop', 'ask'] as const)('a term in place under %s', (policy) => {
    const strikeAtTakeTerm = (deployment: Deployment, strike: () => void): void => {
      let hasStruck = false;
      deployment.world.writeListeners.push(() => {
        if (hasStruck || deployment.world.lease().phase !== 'FENCING') return;
        hasStruck = true;
        deployment.after(0, strike);
      });
      deployment.requestTermInPlace();
    };

    test('fails over if the holder is lost as it begins', () =>
      play(name, { policy }, async (deployment) => {
        const { holder } = deployment;
        strikeAtTakeTerm(deployment, () => machineLoss.begin(holder, deployment));
        expect(await awaitMove(deployment, holder)).toEqual({
          signer: 'birch',
          proof: 'lapsed',
        });
        expectCost(deployment, minuteMs);
      }));

    test('returns to a holder that was only cut off', () =>
      play(name, { policy, setup: 'unanswered' }, async (deployment) => {
        const { holder, world } = deployment;
        strikeAtTakeTerm(deployment, () => world.injectFault(holder.id, 'cutAws', 2 * minuteMs));
        await advance(world, 4 * minuteMs);
        expect(await settle(deployment)).toBe(true);
        expect(deployment.lastSigner).toBe(holder);
        expectCost(deployment, 2 * minuteMs);
      }));
  });
});
