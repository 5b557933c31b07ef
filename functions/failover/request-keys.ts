import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { mapAll } from '../../adapters/os/map-concurrently.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import type { Plan } from '../../core/failover/plan.ts';
import type { Batch } from '../../core/failover/requests/batch.ts';
import { adviseUndo, describeKeyChange } from '../../core/view/key-change.ts';
import type { Deps } from '../middleware/deps.ts';
import { readPendingKeyChange } from '../queries/key-change.ts';

/** Every new term has the stored keys, so any request may carry out a change that was denied before. */

type KeyDeps = Pick<Deps, 'chains' | 'clock' | 'records' | 'lease'>;

const maxConcurrentValidators = 20;

const describeOwn = async (
  deps: KeyDeps,
  { config, plan }: { readonly config: ValidatorConfig; readonly plan: Plan },
  signal: AbortSignal,
): Promise<string> => {
  const change = plan.lower ? null : await readPendingKeyChange(deps, config, signal);
  if (!change) return '';
  const text = describeKeyChange(change);
  // `apply` gives this text as its reason.
  return plan.cause.reason === text ? adviseUndo(config.id) : `${text} ${adviseUndo(config.id)}`;
};

const describeListed = async (
  deps: KeyDeps,
  { moves }: Batch,
  signal: AbortSignal,
): Promise<string> => {
  const texts = await mapAll(moves, maxConcurrentValidators, async ({ validator }) => {
    const stored = await deps.records.readConfig(validator, signal);
    const change = stored && (await readPendingKeyChange(deps, stored.config, signal));
    return change ? [`For ${validator}, ${describeKeyChange(change)}`] : [];
  });
  return texts.flat().join(' ');
};

/** Empty if no key comes or goes. It never fails, because a failover may wait for the request. */
export const describeKeyRisk = (
  deps: KeyDeps,
  request: {
    readonly config: ValidatorConfig;
    readonly plan: Plan;
    readonly batch: Batch | undefined;
  },
  signal: AbortSignal,
): Promise<string> =>
  (request.batch
    ? describeListed(deps, request.batch, signal)
    : describeOwn(deps, request, signal)
  ).catch(logAndReturn('Comparing the keys', 'Baton could not check whether the keys change too.'));
