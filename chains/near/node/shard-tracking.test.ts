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
  expect(checkShardTracking(settings, 'a.near')?.code).toBe(code);
});
