import { expect, test } from 'vitest';
import { withDrainFindings } from '../../../../cli/operations/checks/check-drains.ts';
import { checkValidators } from '../../../../cli/operations/checks/check-nodes.ts';
import { explainPolicy } from '../../../../cli/commands/explain/policy.ts';
import type { Assessment } from '../../../../core/failover/assess/assess.ts';
import type { ValidatorId } from '../../../../core/safety/ids.ts';
import { buildValidatorStatus } from '../../../../core/view/status.ts';
import { readSnapshot } from '../../../../functions/queries/snapshot.ts';
import { amber, birch } from '../../../support/core.ts';
import { createHealthyStack } from '../../../support/cli/healthy-stack.ts';
import { getMachineId, startFleet } from '../fleet.ts';
import { startDrain } from '../machines/commands.ts';
import { robin } from '../operators.ts';
import { Prng } from '../prng.ts';
import { advance } from '../unattended.ts';
import type { World } from '../world.ts';
import type { FailoverPrediction } from '../../../../core/failover/assess/predict.ts';

const machines = ['amber', 'birch', 'cedar', 'daisy'];
const faults = ['crash', 'cutAws', 'cutChain', 'killNode'] as const;
const foreverMs = 3_600_000;

/** In mode `watch`, so that nothing moves by itself. Only daisy holds no validator. */
const startRandomFleet = async (seed: number): Promise<World> => {
  const random = new Prng(seed);
  const all = machines.map((name) => ({ name, capacity: random.pick([1, 3, 3]) }));
  const nodes = (index: number) =>
    [...all.slice(index), ...all.slice(0, index)].slice(0, 2 + random.int(2));
  const policy = { mode: 'watch', ...(seed % 2 === 0 && { evidence: ['relinquished'] }) };
  const world = await startFleet({ seed, validators: 3, nodes, policy });
  if (random.chance(0.3)) startDrain(world, ['daisy']);
  await advance(world, 10_000);
  for (const name of machines) {
    if (random.chance(0.3)) world.injectFault(getMachineId(name), random.pick(faults), foreverMs);
  }
  const { records } = world.operators.createContext(robin);
  for (const { id } of world.validators) {
    if (random.chance(0.1)) void records.pause(id, { by: robin, reason: 'Upgrade', atMs: 1 });
  }
  for (let survey = 0; survey < 3; survey += 1) {
    void world.lambda.invoke('Survey', {}, undefined);
    await advance(world, 30_000);
  }
  return world;
};

const askEveryone = async (world: World, validator: ValidatorId) => {
  const context = { ...world.operators.createContext(robin), stackReader: createHealthyStack() };
  const { signal } = new AbortController();
  const snapshot = await readSnapshot({ ...context, watchShards: 1 }, validator, signal);
  const [{ findings, readings }, drains, { json }] = await Promise.all([
    checkValidators(context, [{ validator }], { caller: { value: robin } }),
    context.records.drains.read(signal),
    explainPolicy(context, validator),
  ]);
  const cause = { kind: 'operator', by: robin, reason: 'Asked.' };
  const request = { validator, execution: `${validator}.t1.asked`, kind: 'failover', cause };
  const reply = await world.lambda.invoke('Assess', request, undefined);
  return {
    status: buildValidatorStatus(snapshot),
    doctor: withDrainFindings(findings, readings, { value: drains }),
    explain: json as Extract<typeof json, { outcomes: unknown }>,
    assess: (reply as { result: { Payload: Assessment } }).result.Payload,
  };
};

/** Heights and ages change between two questions. */
const withoutNumbers = (text: string | null | undefined) => text?.replace(/\d+/g, 'N');

test('doctor, status, explain and Assess agree on random fleets', async () => {
  const obstacles = new Set<string>();
  for (let seed = 1; seed <= 16; seed += 1) {
    const world = await startRandomFleet(seed);
    const answers = Promise.all(world.validators.map(({ id }) => askEveryone(world, id)));
    await advance(world, 60_000);
    for (const { status, doctor, explain, assess } of await answers) {
      const subject = `seed ${seed}: ${assess.sentence}`;
      const canMove = assess.decision === 'proceed';
      const { answer, code, to, message } = explain.failover as FailoverPrediction;
      // Heights decide between equal standbys, and change between two questions.
      const ofTarget = assess.gates.filter(({ node }) => to !== null && node === to);
      expect([...new Set(ofTarget.map(({ verdict }) => verdict))], subject).toEqual(
        canMove ? ['open'] : [],
      );
      // Assess lets a failover wait for a holder that may come back.
      expect(canMove ? [null, 'EvidenceImpossible'] : [assess.code], subject).toContain(code);
      expect(status.couldMove.answer, subject).toBe(answer);
      const verdict = doctor.find(({ check }) => check === 'failover');
      // Only doctor asks SSM and EC2, which settles an answer that depends on a fence.
      expect(verdict?.state === 'ok', subject).toBe(answer !== 'no');
      if (answer === 'no') {
        expect(withoutNumbers(status.couldMove.reason)).toBe(withoutNumbers(message));
        expect(withoutNumbers(verdict?.sentence)).toBe(withoutNumbers(message));
      }
      obstacles.add(code ?? answer);
      expect(explain.outcomes[1]?.code, subject).toBe(canMove ? null : assess.code);
      for (const { id, name, notReady } of status.nodes.filter(({ holder }) => !holder)) {
        const failed = assess.gates.filter(
          ({ node, verdict }) => node === id && verdict === 'closed',
        );
        const findings = doctor.filter(
          ({ node, check, state }) =>
            node === name && ['ready', 'drain'].includes(check) && state !== 'ok',
        );
        const explained = explain.nodes.find((node) => node.id === id)?.notReady;
        expect(withoutNumbers(explained), subject).toBe(withoutNumbers(notReady));
        expect(failed.length > 0, subject).toBe(notReady !== null);
        expect(findings.length > 0, subject).toBe(notReady !== null);
        if (code === 'CandidateNotReady') {
          expect(withoutNumbers(assess.sentence)).toContain(`${name}: ${withoutNumbers(notReady)}`);
        }
        for (const { gate } of failed) obstacles.add(gate);
      }
    }
  }
  expect([...obstacles]).toEqual(
    expect.arrayContaining([
      'alive',
      'capacity',
      'drain',
      'synced',
      'Paused',
      'EvidenceImpossible',
      'unknown',
      'yes',
    ]),
  );
});

test.each(['dead', 'full'])('Watch backs off while the only standby is %s', async (standby) => {
  const spare = { name: 'birch', capacity: 1 };
  const nodes = (index: number) => (index === 0 ? ['amber', spare] : [spare, 'cedar']);
  const validators = standby === 'full' ? 2 : 1;
  const world = await startFleet({ validators, mode: 'auto', nodes, timing: {} });
  if (standby === 'dead') world.injectFault(birch, 'crash', 0);
  await advance(world, 70_000);
  world.injectFault(amber, 'crash', 0);
  await advance(world, 600_000);
  const { length } = world.states.listExecutions('hub-1');
  expect(length).toBeGreaterThan(3);
  expect(length).toBeLessThan(15);
});
