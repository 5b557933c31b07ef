import { expect, test } from 'vitest';
import { checkShardTracking } from './shard-tracking.ts';

test.each([
  [{}, false],
  [{ tracked_shards_config: 'NoShards' }, false],
  [{ tracked_shards_config: { ShadowValidator: 'other.near' } }, false],
  [{ tracked_shards_config: { Accounts: ['a.near'] } }, false],
  [{ tracked_shards_config: { ShadowValidator: 'a.near' } }, true],
  [{ tracked_shards_config: 'AllShards' }, true],
  [{ tracked_shards: [] }, false],
  [{ tracked_shards: [0] }, true],
  [{ tracked_shards: [], tracked_shadow_validator: 'a.near' }, true],
  [{ tracked_shard_schedule: [[0]], tracked_shadow_validator: 'a.near' }, false],
])('a standby with %j is ready: %s', (settings, isReady) => {
  const code = isReady ? undefined : 'ShardsNotTracked';
  const check = (store?: object) => checkShardTracking({ ...settings, store }, 'a.near')?.code;
  expect(check({ load_mem_tries_for_tracked_shards: true })).toBe(code);
  for (const store of [undefined, {}, { load_mem_tries_for_tracked_shards: false }]) {
    expect(check(store)).toBe('ShardsNotTracked');
  }
});
