import { submitDecision } from '../approve.ts';
import type { Context } from '../shared/context.ts';
import { BatonError } from '../../core/errors.ts';
import { validatorId } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import { validator } from './enrol.ts';
import type { DrillOptions } from './options.ts';
import { scenarios } from './scenarios.ts';
import type { World } from './world.ts';

/**
 * What people do while a drill runs: they are asked once for each thing that waits, and answer as
 * the scenario says, or in Slack by themselves.
 */

const id = validatorId.parse(validator);
const maxTries = 20;
const againMs = durationMs(1_000);
const statement = 'I have pulled the plug of amber, and seen it dark.';

/** @returns looks once whether something waits, and answers it. */
export const answersOf = (
  options: DrillOptions,
  world: World,
  tell: (sentence: string) => void,
): (() => Promise<void>) => {
  const scenario = scenarios[options.scenario];
  const asked = new Set<string>();

  /** By hand, where nothing of Baton's can see it: only a person can tell. */
  const cutPower = async (): Promise<void> => {
    if (!scenario.attests) return;
    await world.amber.sandbox.powerOff();
    tell('sam has pulled the plug of amber, and seen it dark.');
  };

  const attest = async (): Promise<void> => {
    if (!scenario.attests) {
      tell('A person is asked to attest that amber cannot sign; nobody does.');
      return;
    }
    await untilCounted(world.contextOf('second'));
    tell('sam attests that amber cannot sign.');
  };

  /**
   * The chain must have gone on without amber's signatures: whoever has just pulled its plug
   * answers again.
   */
  const untilCounted = async (context: Context, tries = 1): Promise<void> => {
    try {
      await submitDecision(context, validator, {
        answer: 'approve',
        purpose: 'attestation',
        statement,
      });
    } catch (error) {
      if (!(error instanceof BatonError)) throw error;
      tell(`sam is not counted: ${error.message}`);
      if (error.code !== 'HolderSigns' || tries >= maxTries) throw error;
      await context.clock.sleep(againMs);
      await untilCounted(context, tries + 1);
    }
  };

  return async () => {
    const context = world.contextOf('approver');
    const record = await context.approvals.waiting(id);
    if (!record || record.state !== 'pending' || asked.has(record.id)) return;
    asked.add(record.id);
    if (record.purpose === 'attestation') await cutPower();
    if (world.slack) {
      tell(`People are asked for the ${record.purpose} in Slack: ${world.slack.server.url}/`);
      return;
    }
    if (scenario.answer === 'nothing') return;
    if (record.purpose === 'attestation') {
      await attest();
      return;
    }
    const yes =
      scenario.answer === 'approve' &&
      (options.ask === null || (await options.ask(record.sentence)));
    await submitDecision(context, validator, {
      answer: yes ? 'approve' : 'deny',
      purpose: 'approval',
      plan: record.planHash.slice(0, 12),
    });
    tell(`alex ${yes ? 'approves' : 'denies'} the plan ${record.planHash.slice(0, 12)}.`);
  };
};
