import { isDeepStrictEqual } from 'node:util';
import type { Distress } from '../../../core/guard/distress.ts';
import { readPath } from '../../../core/parse.ts';

type Settings = Readonly<Record<string, unknown>>;

/** Without `tracked_shards_config`, neard reads the older settings, in this order. */
const getTracking = (settings: Settings): unknown => {
  const isListed = (name: string): boolean => {
    const value = settings[name];
    return Array.isArray(value) && value.length > 0;
  };
  if (settings['tracked_shards_config']) return settings['tracked_shards_config'];
  if (isListed('tracked_shards')) return 'AllShards';
  if (isListed('tracked_shard_schedule')) return 'Schedule';
  return { ShadowValidator: settings['tracked_shadow_validator'] };
};

/** A neard without a key tracks no shard by default, and could not produce chunks after a move. */
export const checkShardTracking = (settings: Settings, accountId: string): Distress | null => {
  const shadow = { ShadowValidator: accountId };
  const tracking = getTracking(settings);
  const isTracked = tracking === 'AllShards' || isDeepStrictEqual(tracking, shadow);
  // neard loads the tries when it starts, and not when it gets the key.
  if (isTracked && readPath(settings, ['store', 'load_mem_tries_for_tracked_shards']) === true)
    return null;
  return {
    code: 'ShardsNotTracked',
    message: `neard does not track the validator's shards in memory. In its config.json, set "tracked_shards_config": ${JSON.stringify(shadow)} and store.load_mem_tries_for_tracked_shards to true, then restart it.`,
  };
};
