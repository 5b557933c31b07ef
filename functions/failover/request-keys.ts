import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { mapAll } from '../../adapters/os/map-concurrently.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import type { Plan } from '../../core/failover/plan.ts';
import type { Batch } from '../../core/failover/requests/batch.ts';
import { maxDetailLength } from '../../core/view/batch.ts';
import { adviseUndo, describeKeyChange, keyReplaced } from '../../core/view/key-change.ts';
import type { Deps } from '../middleware/deps.ts';
import { getKeyId, hasSameKeys, matchesConfig, readHolderKeys } from '../queries/approved-keys.ts';
import { readPendingKeyChange } from '../queries/key-change.ts';

/** A request names the stored change of keys, and only a change that it names is carried out. */

type KeyDeps = Pick<Deps, 'chains' | 'clock' | 'records' | 'lease'>;

export interface KeyRisk {
  /** Empty if no key comes or goes. */
  readonly text: string;
  /** For the approval record. */
  readonly shownKeys: Record<string, string>;
}

const noRisk: KeyRisk = { text: '', shownKeys: {} };

const maxConcurrentValidators = 20;

const describeValidator = async (
  deps: KeyDeps,
  config: ValidatorConfig,
  signal: AbortSignal,
): Promise<KeyRisk> => {
  const [lease, label] = await Promise.all([
    deps.lease.read(config.id, signal),
    deps.records.vaults.readLabel(config.id, signal),
  ]);
  const held = lease && (await readHolderKeys(deps, lease, signal));
  const change = lease && (await readPendingKeyChange(deps, config, { lease, held }, signal));
  const isReplaced =
    held && label && matchesConfig(config, label) && !hasSameKeys(config, held, label);
  if (!change && !isReplaced) return noRisk;
  return {
    text: change ? describeKeyChange(change) : keyReplaced,
    shownKeys: label ? { [config.id]: getKeyId(config, label) } : {},
  };
};

const describeOwn = async (
  deps: KeyDeps,
  { config, plan }: { readonly config: ValidatorConfig; readonly plan: Plan },
  signal: AbortSignal,
): Promise<KeyRisk> => {
  const risk = await describeValidator(deps, config, signal);
  if (risk.text === '') return risk;
  const advice = adviseUndo(config.id);
  // `apply` gives this text as its reason.
  return { ...risk, text: plan.cause.reason === risk.text ? advice : `${risk.text} ${advice}` };
};

/** A change for which the request has no room waits for a request of its own. */
const describeListed = async (
  deps: KeyDeps,
  { moves }: Batch,
  signal: AbortSignal,
): Promise<KeyRisk> => {
  const risks = await mapAll(moves, maxConcurrentValidators, async ({ validator }) => {
    const stored = await deps.records.readConfig(validator, signal);
    const risk = stored && (await describeValidator(deps, stored.config, signal));
    return risk?.text ? [{ ...risk, text: `For ${validator}, ${risk.text}` }] : [];
  });
  return risks.flat().reduce<KeyRisk>((shown, risk) => {
    const text = `${shown.text} ${risk.text}`.trim();
    if (text.length > maxDetailLength) return shown;
    return { text, shownKeys: { ...shown.shownKeys, ...risk.shownKeys } };
  }, noRisk);
};

/** It never fails, because a failover may wait for the request. */
export const describeKeyRisk = (
  deps: KeyDeps,
  request: {
    readonly config: ValidatorConfig;
    readonly plan: Plan;
    readonly batch: Batch | undefined;
  },
  signal: AbortSignal,
): Promise<KeyRisk> =>
  (request.batch
    ? describeListed(deps, request.batch, signal)
    : describeOwn(deps, request, signal)
  ).catch(
    logAndReturn('Comparing the keys', {
      text: 'Baton could not check for a change of keys, so this approval covers none.',
      shownKeys: {},
    }),
  );
