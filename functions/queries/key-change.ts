import { hashJson } from '../../core/canonical.ts';
import { hasKeySet, listNamedKeys } from '../../core/admission/keys.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { listDifferentIdentity } from '../../core/guard/settings-digest.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { keyFields, type KeyFields, type TermKeys } from '../../core/safety/term-keys.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { KeyChange, KeyGroup } from '../../core/view/key-change.ts';
import { readHolderKeys } from './approved-keys.ts';
import type { Sources } from './sources.ts';

/** Which keys come and go. This is for operators to read, and decides nothing. */

/** Short, because a failover may wait for it, and the keys are named without it. */
const timeoutMs = durationMs(3_000);

/** @returns null if `config` names the same keys as `before`, or none. */
export const readKeyChange = async (
  { chains, clock }: Pick<Sources, 'chains' | 'clock'>,
  config: ValidatorConfig,
  before: KeyFields | ValidatorConfig['chain'],
): Promise<KeyChange | null> => {
  const old = new Set(listNamedKeys(before));
  const next = new Set(listNamedKeys(config.chain));
  const leaving = [...old].filter((key) => !next.has(key));
  const joining = [...next].filter((key) => !old.has(key));
  const changed = [...leaving, ...joining];
  if (old.size === 0 || next.size === 0 || changed.length === 0) return null;
  if (!hasKeySet(config)) return { leaving: { keys: leaving }, joining: { keys: joining } };
  const active = await chains.findActiveKeys?.(config, changed, clock.timeout(timeoutMs));
  const toGroup = (keys: string[]): KeyGroup => ({
    keys,
    active: active ? keys.filter((key) => active.has(key)).length : 'unknown',
  });
  return { leaving: toGroup(leaving), joining: toGroup(joining) };
};

/**
 * How the stored keys differ from the holder's.
 * @param known what the caller has read already.
 */
export const readPendingKeyChange = async (
  sources: Pick<Sources, 'chains' | 'clock' | 'records' | 'lease'>,
  config: ValidatorConfig,
  known?: { readonly lease: Lease; readonly held: Pick<TermKeys, 'keys'> | undefined },
  signal?: AbortSignal,
): Promise<KeyChange | null> => {
  const { records } = sources;
  if (listNamedKeys(config.chain).length === 0) return null;
  const lease = known?.lease ?? (await sources.lease.read(config.id, signal));
  if (!lease) return null;
  const { holder } = lease;
  const held = known ? known.held : await readHolderKeys(sources, lease, signal);
  if (held && listNamedKeys(held.keys).length > 0) return readKeyChange(sources, config, held.keys);
  // A term from before 0.5.0 names no keys, but its holder reports their digest.
  const build = (await records.readReport(config.id, holder, signal))?.build ?? '';
  const isReported = ({ chain }: ValidatorConfig): boolean =>
    listDifferentIdentity(keyFields.parse(chain), build).length === 0;
  if (isReported(config)) return null;
  const before = await records.past.readPrevious(config.id, hashJson(config));
  return before && isReported(before) ? readKeyChange(sources, config, before.chain) : null;
};
