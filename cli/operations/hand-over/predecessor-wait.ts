import { withRetries } from '../../../adapters/aws/poll.ts';
import { mapAll } from '../../../adapters/os/map-concurrently.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { hasStopped } from '../admission/predecessor.ts';
import type { Context } from '../context.ts';
import { addMember } from '../gate/gate.ts';
import type { HandOverWait } from './wait.ts';

/** What `apply --wait` does instead of a hand-over when the key comes from a lease in this stack. */

interface Succession {
  readonly config: ValidatorConfig;
  readonly predecessor: ValidatorId;
  readonly wait: HandOverWait;
}

/** @throws BatonError SetupFailed if the wait is interrupted, or times out. */
export const waitForPredecessor = async (
  context: Context,
  { config, predecessor, wait }: Succession,
): Promise<'confirmed' | 'unconfirmed'> => {
  if (!(await hasStopped(context, predecessor))) {
    context.output.progress(
      `Everything is ready. Now run this command in another terminal. It stops the signing, until ${config.id} is enrolled and its nodes are members:`,
    );
    context.output.progress(`    baton retire ${predecessor} --stop`);
  }
  const stop = await wait.forStop(predecessor);
  const silence = stop === 'stopped' ? await wait.forSilence() : stop;
  if (silence === 'confirmed' || silence === 'unconfirmed') return silence;
  const end = silence === 'timeout' ? 'the wait timed out' : 'the wait was interrupted';
  const again = 'Run the same command again to continue.';
  if (!(await context.records.past.retirement(predecessor))) {
    const message = `${config.id} is not enrolled: ${end}. ${predecessor} was not stopped`;
    throw new BatonError('SetupFailed', message, { fix: again });
  }
  const message = `${config.id} is not enrolled: ${end}. ${predecessor} is retired, so the validator may be down`;
  throw new BatonError('SetupFailed', message, {
    fix: `${again} To go back instead: baton undo ${predecessor}, then: baton failover ${predecessor}`,
  });
};

/** All at once, because the validator is down until the first of them signs. */
export const addAllMembers = async (context: Context, config: ValidatorConfig): Promise<void> => {
  await mapAll(config.nodes, config.nodes.length, async ({ name }) => {
    await withRetries(context, () => addMember(context, config, name));
    context.output.progress(`${name} is a member of ${config.id}.`);
  });
};
