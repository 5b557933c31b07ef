import { describe, expect, test } from 'vitest';
import { client, hub, records, useCli } from '../../../test/support/cli/cli-harness.ts';
import { itemKeys, readItem } from './items.ts';
import { fitsInVault, joinBatches } from './vault-batches.ts';
import { Vaults } from './vault.ts';

useCli();

const key = (name: string) => ({ box: `box-${name}`, dataKey: `key-${name}`, publicKey: name });
const [old, next, later] = [key('old'), key('next'), key('later')];

describe('a staged key', () => {
  test.each([old, undefined])(
    'becomes the sealed key only when promoted over %j',
    async (sealed) => {
      const { vaults } = records();
      if (sealed) await vaults.write(hub, sealed);
      await vaults.stage(hub, next);
      expect(await records().readVault(hub)).toEqual(sealed);
      expect(await vaults.promote(hub, next)).toBe(true);
      expect(await vaults.promote(hub, next)).toBe(true);
      expect(await records().readVault(hub)).toEqual(next);
      expect(await vaults.readStaged(hub)).toBeUndefined();
    },
  );

  test('is not promoted after it was replaced or discarded', async () => {
    const { vaults } = records();
    await vaults.write(hub, old);
    await vaults.stage(hub, later);
    expect(await vaults.promote(hub, next)).toBe(false);
    await vaults.discard(hub, next);
    expect(await vaults.readStaged(hub)).toEqual(later);
    await vaults.discard(hub, later);
    expect(await vaults.promote(hub, later)).toBe(false);
    expect(await vaults.read(hub)).toEqual(old);
  });

  test('does not overwrite a later key that was promoted concurrently', async () => {
    const { vaults } = records();
    class Overtaken extends Vaults {
      override async readStaged() {
        const found = await super.readStaged(hub);
        await vaults.stage(hub, later);
        await vaults.promote(hub, later);
        return found;
      }
    }
    await vaults.write(hub, old);
    await vaults.stage(hub, next);
    expect(await new Overtaken({ client, table: 'baton' }).promote(hub, next)).toBe(false);
    expect(await vaults.read(hub)).toEqual(later);
  });
});

describe('a vault with batches', () => {
  const batches = [
    { box: 'A', dataKey: 'A', publicKeys: ['a', 'b'] },
    { box: 'C', dataKey: 'C', publicKeys: ['c'] },
  ];
  const holding = (...keys: string[]) => joinBatches(batches, keys);
  const read = (pk: string) => readItem({ client, table: 'baton' }, pk);

  test('is marked for older builds, until one box is the whole set again', async () => {
    const { vaults } = records();
    await vaults.write(hub, holding('a'));
    await vaults.stage(hub, holding('a', 'c'));
    for (const pk of [itemKeys.vault(hub), itemKeys.stagedVault(hub)]) {
      expect(await read(pk)).toMatchObject({ needs: { L: [{ S: 'batches' }] } });
    }
    await vaults.replace(hub, holding('a', 'b'), await vaults.read(hub));
    expect(Object.keys({ ...(await read(itemKeys.vault(hub))) }).sort()).toEqual([
      'box',
      'dataKey',
      'pk',
    ]);
  });

  test('is not overwritten from an outdated read with the same data key', async () => {
    const { vaults } = records();
    await vaults.write(hub, holding('a', 'c'));
    await vaults.stage(hub, holding('a', 'c'));
    for (const outdated of [undefined, holding('a', 'b'), holding('b', 'c')]) {
      expect(await vaults.replace(hub, next, outdated)).toBe(false);
      expect(await vaults.replaceStaged(hub, next, outdated)).toBe(false);
    }
  });

  test.each([
    [1_000, 250, true],
    [500, 500, true],
    [1_000, 500, false],
  ])('has room for %i keys in %i batches: %s', (keys, count, fits) => {
    const size = keys / count;
    const full = Array.from({ length: count }, (_, batch) => ({
      box: Buffer.alloc(28 + 65 * size).toString('base64'),
      dataKey: Buffer.alloc(184).toString('base64'),
      publicKeys: Array.from({ length: size }, (_, index) => `${batch} ${index}`.padEnd(98)),
    }));
    expect(fitsInVault(full)).toBe(fits);
  });
});
