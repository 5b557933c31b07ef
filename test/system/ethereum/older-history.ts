import { getBackfillRange } from '../../../chains/ethereum/protocol/backfill.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { Keymanager } from '../../../chains/ethereum/node/keymanager.ts';
import { sealKeystore } from '../../../chains/ethereum/keys/keystore.ts';
import type { PrysmNet } from './prysm/net.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { interopSecret } from './keys.ts';
import {
  countBlocked,
  keymanagerMachine,
  open,
  derivePublicKeys,
  relinquish,
  zero,
} from './team.ts';

/**
 * Keys return to a client that has voted with them before, with a starting watermark that is epochs
 * ahead. The chain then has duties between the client's history and that watermark. The control
 * gets the watermark as one block and one vote, and must sign those duties.
 */

export const runOlderHistory = async (
  net: PrysmNet,
  sets: { readonly guarded: readonly number[]; readonly control: readonly number[] },
) => {
  const { slotsPerEpoch, genesisValidatorsRoot } = net;
  const guarded = await keymanagerMachine({ net, indices: sets.guarded }, 'cedar');
  await open(guarded, { indices: sets.guarded, floor: zero });
  const control = await keymanagerMachine({ net, indices: sets.control }, 'dogwood');
  await open(control, { indices: sets.control, floor: zero });
  await net.untilSlot(2 * slotsPerEpoch);
  await Promise.all([relinquish(guarded), relinquish(control)]);
  const before = [guarded, control].map(({ proxy }) => proxy.published.length);

  const floor = { kind: 'eip3076', slot: 5 * slotsPerEpoch - 1, source: 3, target: 4 } as const;
  await open(guarded, { indices: sets.guarded, floor });
  const publicKeys = await derivePublicKeys(sets.control);
  const keystores = sets.control.map((index, at) =>
    sealKeystore({
      publicKey: publicKeys[at] ?? '',
      secret: Buffer.from(interopSecret(index), 'hex'),
    }),
  );
  const timeoutMs = durationMs(30_000);
  await new Keymanager({ ...control.api, clock: systemClock, timeoutMs }).importKeys({
    publicKeys,
    keystores: await Promise.all(keystores),
    floor,
    histories: new Map(),
    range: getBackfillRange(publicKeys.length, slotsPerEpoch),
    genesisValidatorsRoot,
    signal: systemClock.timeout(timeoutMs),
  });

  await net.untilSlot(7 * slotsPerEpoch);
  const since = guarded.proxy.published.slice(before[0]);
  const belowFloor = countBlocked(floor, since);
  const controlBelowFloor = countBlocked(floor, control.proxy.published.slice(before[1]));
  const aboveFloor = since.length - belowFloor;
  const ok = belowFloor === 0 && aboveFloor > 0 && controlBelowFloor > 0;
  return { ok, belowFloor, aboveFloor, controlBelowFloor };
};
