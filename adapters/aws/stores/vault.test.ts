import { describe, expect, test } from 'vitest';
import { client, hub, records, useCli } from '../../../test/support/cli/cli-harness.ts';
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
