import { withoutKeys } from '../../../core/admission/keys.ts';
import type { KeyIndex } from '../../../core/admission/owners.ts';
import {
  areSameKeys,
  classifyChange,
  planAllKeys,
  planChangedKeys,
  withBoxedKeys,
  type AdmissionRequest,
  type KeyPlan,
} from '../../../core/admission/plan.ts';
import { requireSafeTable } from '../../../core/admission/table.ts';
import { listInherited, type FormerDuties } from '../../../core/admission/watermark.ts';
import type { Vault } from '../../../adapters/aws/stores/vault.ts';
import { hashJson } from '../../../core/canonical.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { getQueryMs } from '../../../core/config/vantage.ts';
import { BatonError } from '../../../core/errors.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { toRecordedVotes } from '../../../core/safety/recorded-votes.ts';
import { durationMs } from '../../../core/safety/time.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { findAdmittedConfig } from '../../../functions/queries/admitted-config.ts';
import type { Context } from '../context.ts';
import { requireSilence } from './silence.ts';
import { HeldClaims } from './claims.ts';
import { requireNoKeyOnNodes, requireRemovable } from './handed-over.ts';
import { requireBatchSupport } from './key-set.ts';
import { listBoxedKeys, listKeys } from '../seal/chain-keys.ts';
import { exemptHeldKeys } from './held-keys.ts';
import { indexKeys, readClaims, requireNoOtherOwner } from './owners.ts';
import {
  installKey,
  isChangeUnfinished,
  isMatch,
  keepDisplacedBoxes,
  selectKey,
  warnUnused,
  type SelectedKey,
} from './select-key.ts';
import { getDutyNumbering } from '../../../chains/registries/chains.ts';

/**
 * The admission check. Every command that can lead a key to a node, revive a lease or take a key out
 * of the stack goes through these steps (see docs/reference/key-checks.md):
 *
 *     checkAdmission ──▶ confirm ──▶ requireSilentKeys ──▶ withClaims(write)
 *     table, key, owners             the chain             owners again, conditional writes
 */

export interface Admission extends SelectedKey, KeyPlan {
  readonly index: KeyIndex;
}

const tableMs = durationMs(10_000);

type AdmissionPlan = Omit<Admission, 'index'>;
type ReadIndex = () => Promise<KeyIndex>;

/**
 * On NEAR, Polkadot and Solana a validator can get another key without a change of configuration.
 * While the chain still accepts the old key, its signatures are the holder's own.
 */
const isKeyRotated = async (
  context: Context,
  config: ValidatorConfig,
  sealed: Vault | undefined,
  staged: Vault,
): Promise<boolean> =>
  sealed?.publicKey !== undefined &&
  sealed.publicKey !== staged.publicKey &&
  !(await isMatch(context, config, sealed));

/** Another validator's key, staged by mistake, must not block an edit that may end an outage. */
const warnIfInUse = async (
  context: Context,
  index: KeyIndex,
  { query }: KeyPlan,
): Promise<boolean> => {
  try {
    await requireNoOtherOwner(context, index, query);
    return false;
  } catch (error) {
    if (!(error instanceof BatonError) || error.code !== 'KeyInUse') throw error;
    warnUnused(context, error);
    return true;
  }
};

/** @returns null if the change concerns no key. */
const planChange = async (
  context: Context,
  config: ValidatorConfig,
  stored: ValidatorConfig,
  { reclaim, readIndex }: { readonly reclaim: readonly string[]; readonly readIndex: ReadIndex },
): Promise<AdmissionPlan | null> => {
  const { vaults } = context.records;
  const change = classifyChange(
    { config: stored, keys: listKeys(stored) },
    { config, keys: listKeys(config) },
  );
  const isPending =
    (await vaults.readStaged(config.id)) !== undefined ||
    (await isChangeUnfinished(context, stored));
  if (change === 'none' && !isPending) return null;
  const sealed = await vaults.read(config.id);
  const selected =
    change === 'rename' && !isPending
      ? { vault: sealed, staged: undefined }
      : await selectKey(context, config, { mayPromote: true, stored });
  const { staged } = selected;
  if (change === 'none' && !staged) return null;

  const admitted = staged ? await findAdmittedConfig(context, stored, sealed) : stored;
  const before = listKeys(admitted, sealed);
  const keys = listKeys(config, selected.vault);
  const isRotated =
    staged !== undefined &&
    areSameKeys(before, keys) &&
    (await isKeyRotated(context, config, sealed, staged));
  const changed = planChangedKeys(config, { before, keys, reclaim, isRotated });
  // A box that returns may bring unlisted keys along.
  const boxed = withoutKeys(listBoxedKeys(config, staged), [
    ...before,
    ...listBoxedKeys(config, sealed),
  ]);
  const plan = await exemptHeldKeys(context, { ...selected, ...withBoxedKeys(changed, boxed) });
  const isUnrelatedEdit = change === 'none' && hashJson(config) !== hashJson(stored);
  return isUnrelatedEdit && (await warnIfInUse(context, await readIndex(), plan)) ? null : plan;
};

const hasMatchingKey = async (context: Context, config: ValidatorConfig): Promise<boolean> => {
  const sealed = await context.records.vaults.read(config.id);
  return sealed !== undefined && isMatch(context, config, sealed);
};

const planValidator = async (
  context: Context,
  request: AdmissionRequest,
  reclaim: readonly string[],
): Promise<AdmissionPlan> => {
  const { config, purpose, stored } = request;
  const mayPromote =
    purpose === 'enrol' || (purpose === 'restore' && !(await hasMatchingKey(context, config)));
  const selected = await selectKey(context, config, {
    mayPromote,
    isEnrolling: purpose === 'enrol',
  });
  const keys = listKeys(config, selected.vault);
  const before = stored ? listKeys(stored) : [];
  const isStaged = selected.staged !== undefined;
  const plan = planAllKeys(request, { before, keys, reclaim, isStaged });
  return { ...selected, ...withBoxedKeys(plan, listBoxedKeys(config, selected.vault)) };
};

/** A node with its own key would block every failover if it joined, and go unseen if it left. */
const checkChangedNodes = async (
  context: Context,
  { id, nodes }: ValidatorConfig,
  stored: ValidatorConfig,
): Promise<void> => {
  const added = nodes.filter((node) => !stored.nodes.some((old) => old.id === node.id));
  const removed = stored.nodes.filter((old) => !nodes.some((node) => node.id === old.id));
  await requireNoKeyOnNodes(context, { id, nodes: added });
  await requireRemovable(context, { id, nodes: removed }, { isGone: true });
};

const checkOwners = async (
  context: Context,
  plans: readonly AdmissionPlan[],
  readIndex: ReadIndex,
  predecessor?: ValidatorId,
): Promise<KeyIndex> => {
  const purposes = plans.map(({ purpose }) => purpose);
  requireSafeTable(await context.tableCheck.safety(context.clock.timeout(tableMs)), purposes);
  const index = await readIndex();
  for (const { query } of plans) await requireNoOtherOwner(context, index, query, predecessor);
  return index;
};

/**
 * Everything that can refuse a key without waiting for the chain. Reads only.
 * @param reclaim exported validators whose key, the operator states, has come back.
 * @param predecessor an owner that may still sign. `withClaims` makes no such exception.
 * @returns an admission for each request that concerns a key.
 * @throws BatonError TableUnsafe, KeyMissing, KeyInvalid, KeyInUse or StillInUse.
 */
export const checkAdmission = async (
  context: Context,
  requests: readonly AdmissionRequest[],
  reclaim: readonly string[] = [],
  predecessor?: ValidatorId,
): Promise<Admission[]> => {
  // It reads every validator of the stack, so at most once, and only if a key is concerned.
  let indexing: Promise<KeyIndex> | undefined;
  const readIndex: ReadIndex = () => (indexing ??= indexKeys(context));
  const plans: AdmissionPlan[] = [];
  for (const request of requests) {
    const { config, purpose, stored } = request;
    if (stored) await checkChangedNodes(context, config, stored);
    const plan =
      purpose === 'change' && stored
        ? await planChange(context, config, stored, { reclaim, readIndex })
        : await planValidator(context, request, reclaim);
    if (!plan) continue;
    const isNewVault = plan.staged !== undefined || purpose === 'enrol';
    if (plan.vault?.batches && isNewVault) await requireBatchSupport(context, config);
    plans.push(plan);
  }
  if (plans.length === 0) return [];
  const index = await checkOwners(context, plans, readIndex, predecessor);
  return plans.map((plan) => ({ ...plan, index }));
};

/** Runs the checks of `checkAdmission` on the keys that one validator already has. */
export const checkExistingKeys = async (
  context: Context,
  request: AdmissionRequest & { readonly purpose: 'restore' | 'export' | 'use' },
): Promise<Admission> => {
  const plan = await planValidator(context, request, []);
  if (plan.staged?.batches) await requireBatchSupport(context, request.config);
  return { ...plan, index: await checkOwners(context, [plan], () => indexKeys(context)) };
};

const purposesWithNodes: readonly Admission['purpose'][] = ['restore', 'use', 'adopt'];

/**
 * @returns false if the chain cannot confirm the silence, for example because it has halted.
 * @throws BatonError HolderSigns, or ProbeFailed with the advice `ifUnconfirmed`, if that is given.
 */
export const requireSilentKeys = (
  context: Context,
  admissions: readonly Admission[],
  ifUnconfirmed: string | null = null,
): Promise<boolean> =>
  requireSilence(
    context,
    admissions.flatMap(({ mustBeSilent }) => mustBeSilent ?? []),
    {
      ifUnconfirmed,
      hasNodes: admissions.some(({ purpose }) => purposesWithNodes.includes(purpose)),
    },
  );

export interface ClaimedWrite<T> {
  /** Runs while the claims are held. It receives what former owners of the keys may have signed. */
  readonly prepare?: (signedBefore: readonly Watermark[]) => Promise<void>;
  /** The one conditional write that gives the validator its keys. It throws if it is refused. */
  readonly commit: () => Promise<T>;
  /** The operator states that the chain has begun anew since the former owners signed. */
  readonly relaunched?: boolean | undefined;
}

/** What the former owners may have signed on this validator's network. */
const readInherited = async (
  { chains, clock }: Context,
  { config, purpose, mustBeSilent }: Admission,
  {
    owners,
    relaunched,
  }: { readonly owners: readonly FormerDuties[]; readonly relaunched: boolean },
): Promise<Watermark[]> => {
  // A retired owner keeps listing its keys, so it comes up in each later admission too.
  const hasKeysAlready = purpose === 'change' ? mustBeSilent === null : purpose !== 'enrol';
  const isRelaunched = relaunched || hasKeysAlready;
  const needsHead = owners.some(({ hasChangedNetwork }) => hasChangedNetwork || isRelaunched);
  const head = needsHead ? await chains.getHead(config, clock.timeout(getQueryMs(config))) : null;
  const network = { duty: getDutyNumbering(config), policy: config.policy, head };
  return owners.flatMap((owner) => listInherited(owner, network, isRelaunched));
};

/**
 * Claims the keys, shuts out their former owners, writes, and installs a staged key.
 * @throws BatonError KeyInUse if another command got there first; then nothing is written.
 */
export const withClaims = async <T>(
  context: Context,
  admission: Admission,
  { prepare, commit, relaunched = false }: ClaimedWrite<T>,
): Promise<T> => {
  const { config, query, index, removed, derived } = admission;
  const { keys, takeovers } = await requireNoOtherOwner(context, index, query);
  // The holder keeps a removed key until its next term, so the key stays claimed.
  const leaving = (await readClaims(context, withoutKeys(removed, keys))).filter(
    ({ claim }) => (claim?.validator ?? config.id) === config.id,
  );
  const dropped = [
    ...leaving,
    ...keys.filter((key) => removed.some(({ name }) => name === key.name)),
  ];
  const claims = new HeldClaims(context, config.id);
  let isCommitting = false;
  let result: T;
  try {
    await claims.take([...keys, ...leaving]);
    const owners: FormerDuties[] = [];
    for (const takeOver of takeovers) owners.push(await takeOver());
    const signedBefore = await readInherited(context, admission, { owners, relaunched });
    await prepare?.(signedBefore);
    // The starting watermark may be lowered later, but never below these votes.
    const votes = signedBefore.flatMap((watermark) => toRecordedVotes(null, watermark));
    await context.records.votes.append(config.id, votes);
    await keepDisplacedBoxes(context, config, admission);
    isCommitting = true;
    result = await commit();
  } catch (error) {
    const isRefused = error instanceof BatonError && error.code !== 'LeaseUnreachable';
    if (!isCommitting || isRefused) await claims.rollBack();
    throw error;
  }
  // Only a stale vault makes the next `apply` resume a removal. Until then it keeps the keys bound.
  if (derived) await claims.markDropped(dropped);
  if (!(await installKey(context, config, admission))) {
    throw new BatonError(
      'PlanChanged',
      `${config.id}: its configuration was written, but somebody sealed another key in the meantime`,
      { fix: 'Check and install that key: baton apply validators.yaml' },
    );
  }
  if (!derived) await claims.markDropped(dropped);
  return result;
};
