import type { Obstacle } from '../../../chains/interface/node/launch.ts';
import { getChain } from '../../../chains/registries/chains.ts';
import { getHandOverRules } from '../../../chains/registries/hand-overs.ts';
import { BatonError } from '../../../core/errors.ts';
import { formatInstallerCommand } from '../../../core/guard/key-files.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { takeInventory, type Inventory } from '../../inventory/inventory.ts';
import type { NodeMachine } from './machine.ts';
import { findWrongSetting } from '../../inventory/started-setting.ts';

/** The last step of a hand-over. A start script or the client itself may undo what it has set. */

const pollMs = durationMs(500);
const requestMs = durationMs(1_000);
/** A CometBFT node loads its application before it listens. Any other client need only be started. */
const maxWaitMs = { linked: 180_000, bound: 10_000 };
/** A start script needs a moment to reach the client. */
const settlePolls = 4;
const maxRestarts = 3;
export const crashLoopCause = 'it keeps restarting';

/** `guarded` is final. An obstacle must be seen twice, because a client that starts keeps changing. */
type Sight = 'guarded' | 'running' | 'down' | Obstacle;

const findUndoneSetting = (inventory: Inventory): Obstacle | undefined => {
  const { state, loaded, layout } = inventory;
  const changed = findWrongSetting(inventory);
  if (changed || state !== 'own') return changed;
  const cause = layout.ownSigner ?? `it loads ${loaded.join(', ')}`;
  return { cause, fix: 'Correct its settings.' };
};

const look = async (machine: NodeMachine): Promise<Sight> => {
  const { config, clock, run } = machine;
  const rules = getHandOverRules(config.chain);
  const { signerLink } = rules;
  const inventory = await takeInventory(machine);
  const { context } = inventory;
  const undone = findUndoneSetting(inventory);
  if (undone) return undone;
  if (!signerLink) return context.launch.running.length > 0 ? 'running' : 'down';
  const chain = signerLink.completeChain(context);
  const responds = await rules
    .readProgress({ ...config, chain }, run, clock.timeout(requestMs))
    .then(
      () => true,
      () => false,
    );
  // A node listens for its signer before it serves its RPC.
  if (await signerLink.listensForGuard(context)) return 'guarded';
  if (!responds) return 'down';
  return {
    cause: "it runs with another key, and does not listen on its guard's socket",
    fix: 'Find the setting, flag or variable that overrides its signer.',
  };
};

const fail = ({ config }: NodeMachine, { cause, fix }: Obstacle): BatonError =>
  new BatonError('SetupFailed', `${config.unit} does not use its guard: ${cause}`, {
    fix: `${fix} Then run this again. To go back: ${formatInstallerCommand(config, '--hand-back')}`,
  });

/**
 * @returns false if the client is still starting, or waits for its guard to start it.
 * @throws BatonError SetupFailed if it has started without its guard, or cannot start.
 */
export const checkStartedClient = async (machine: NodeMachine): Promise<boolean> => {
  const { config, clock, property } = machine;
  const { unit, validator, chain } = config;
  if (getChain({ id: validator, chain }).runsOnlyWithKey) return true;
  const limitMs = maxWaitMs[getHandOverRules(chain).signerLink ? 'linked' : 'bound'];
  const countRestarts = async (): Promise<number> => Number(await property(unit, 'NRestarts'));
  const earlierRestarts = await countRestarts();
  let runningPolls = 0;
  let wasUndone = false;
  for (let waitedMs = 0; waitedMs < limitMs; waitedMs += pollMs) {
    const sight = await look(machine);
    runningPolls = sight === 'running' ? runningPolls + 1 : 0;
    if (sight === 'guarded' || runningPolls > settlePolls) return true;
    const isUndone = typeof sight === 'object';
    if (isUndone && wasUndone) {
      const fix = `Something has undone its settings at its start, as a template or a start script does. Make the change there: ${sight.fix}`;
      throw fail(machine, { cause: sight.cause, fix });
    }
    wasUndone = isUndone;
    if ((await countRestarts()) - earlierRestarts >= maxRestarts) {
      throw fail(machine, { cause: crashLoopCause, fix: `See: journalctl -u ${unit}.` });
    }
    await clock.sleep(pollMs);
  }
  return false;
};
