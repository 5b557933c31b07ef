import type { Item } from '../../../adapters/aws/stores/batch.ts';
import { itemKeys, toItem } from '../../../adapters/aws/stores/items.ts';
import { hashJson } from '../../../core/canonical.ts';
import { getNoteShard } from '../../../core/fleet/survey-shards.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { makeOutage } from '../console.ts';
import { amber, birch, makeConfig, makeLease, makeApproval, makeReport } from '../core.ts';

/**
 * The table items of a fleet in which every validator has had an approval request, and the last
 * twelve are down.
 */
export const makeLargeFleet = (count: number, nowMs: number): Map<string, Item> => {
  const items = new Map<string, Item>();
  const put = (pk: string, value: object): void => void items.set(pk, toItem({ ...value, pk }));
  const validators = Array.from({ length: count }, (_, index) => `hub-${index + 1}` as ValidatorId);
  const common = makeConfig();
  put(itemKeys.fleet(), { validators });
  put(itemKeys.watcher('home'), { owner: 'w', generation: 1, round: 1, atMs: nowMs });
  for (const validator of validators) {
    const config = { ...common, id: validator };
    const id = hashJson(validator).slice(0, 32);
    put(itemKeys.config(validator), { config, hash: hashJson(config) });
    put(itemKeys.lease(validator), makeLease({ validator }));
    put(itemKeys.approvals(validator), { open: id });
    put(itemKeys.approval(id), makeApproval({ id, validator, state: 'approved', expiresAtMs: 1 }));
    put(itemKeys.history(validator), { failovers: [{ execution: `${validator}.t1.e`, atMs: 1 }] });
    for (const node of [amber, birch]) {
      put(itemKeys.node(validator, node), makeReport({ validator, node, signing: node === amber }));
    }
  }
  for (const validator of validators.slice(-12)) {
    put(itemKeys.watch(validator, 'home'), {
      samples: [],
      state: 'failing',
      episode: 'e',
      paged: false,
    });
    put(itemKeys.outage(validator, 'home'), makeOutage({ sinceMs: nowMs - 120_000 }));
  }
  const seen = { sequence: 0, seenMs: nowMs, afterMs: nowMs };
  const note = {
    reports: { atMs: nowMs, nodes: { [amber]: seen, [birch]: seen } },
    heads: [100, 100],
    problems: [],
  };
  for (const [shard, members] of Map.groupBy(validators, getNoteShard)) {
    put(itemKeys.survey(shard), { notes: members.map((validator) => ({ validator, ...note })) });
  }
  return items;
};
