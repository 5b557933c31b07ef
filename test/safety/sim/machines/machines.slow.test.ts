import { describe, expect, it } from 'vitest';
import { Recorder, stacksForCalls } from '../../../infra/iam/record.ts';
import type { Call } from '../cloud/clients.ts';
import { runMachines } from './run.ts';
import { machineScenarios } from './scenarios.ts';

const record = (recorder: Recorder, call: Call): void => {
  const { actor, action } = call;
  // The recorder knows the node roles of one validator only.
  if (actor.startsWith('guard ')) return;
  // A simulated command reaches Step Functions as TakeRequest, even where it only reads.
  const isCommand = actor === 'TakeRequest' && action === 'DescribeExecution';
  recorder.onCall(isCommand ? { ...call, actor: 'person' } : call);
};

describe('machines with 12 validators', () => {
  it.each(machineScenarios.map(({ name }) => name))(
    '%s has exactly its expected outcome, and the template allows its calls',
    async (scenario) => {
      const recorder = new Recorder(stacksForCalls());
      const { violations, liveness } = await runMachines({
        seed: 1,
        scenario,
        validators: 12,
        isCalm: true,
        onCall: (call) => record(recorder, call),
      });
      expect(violations).toEqual([]);
      expect(liveness.filter(({ result }) => result !== 'recovered')).toEqual([]);
      const refused = (await recorder.answers()).filter(({ allowed }) => !allowed);
      expect(refused.map(({ who, question }) => `${who}: ${JSON.stringify(question)}`)).toEqual([]);
    },
  );

  it.each([
    ['the advice starts a standby that Baton has powered off', 270_108_055],
    ['the advice makes room on the only standby that runs', 270_109_056],
    ['the advice makes room for two validators', 270_109_082],
    ['12 requests from functions whose clocks differ do not suspend the email', 270_109_015],
  ])('%s, and every validator recovers', async (_, seed) => {
    expect((await runMachines({ seed })).violations).toEqual([]);
  });

  it('replays a seed exactly', async () => {
    const options = { seed: 3, validators: 2 };
    expect((await runMachines(options)).hash).toBe((await runMachines(options)).hash);
  });
});
