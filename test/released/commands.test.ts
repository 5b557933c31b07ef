import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { stringify } from 'yaml';
import { validatorId } from '../../core/safety/ids.ts';
import { epochMs } from '../../core/safety/time.ts';
import { chainSignedBy } from '../support/cli/admission-harness.ts';
import { client, file, records, set, statement, useCli } from '../support/cli/cli-harness.ts';
import { startStack, type StoredKeys } from './stack.ts';
import { restoreItems, sample, sampleFile } from './stored.ts';
import { laterReleases, releases, type Release } from './tree.ts';

/** The current commands work on what a release stored. */

useCli();

const openStack = async (release: Release) => {
  await restoreItems(client, release);
  return startStack(sample<StoredKeys>(release, 'keys.json'));
};
const succeeded = { exitCode: 0, text: expect.any(String) as string };

test.each(releases)(
  'the validators of %s can be changed and keep their leases',
  async (release) => {
    const { baton, context } = await openStack(release);
    const fleet = await records().readFleet();
    const readLeases = () => Promise.all(fleet.map((id) => context.lease.read(id)));
    const leases = await readLeases();
    const stored = await Promise.all(fleet.map((id) => records().readConfig(id)));
    const validators = stored.map((item) => ({
      ...item?.config,
      policy: { ...item?.config.policy, maxPerDay: 9 },
    }));
    const path = file('validators.yaml', stringify({ version: 1, validators }));
    expect(await baton('apply', path, '--yes')).toEqual(succeeded);
    for (const id of fleet)
      expect((await records().readConfig(id))?.config.policy.maxPerDay).toBe(9);
    expect(await readLeases()).toEqual(leases);
  },
);

test.each([
  ['37763fa', 'hub'],
  ...laterReleases.flatMap((release) =>
    ['hub', 'changed', 'retired', 'carried'].map((name) => [release, name] as const),
  ),
] as const)(
  'the key that %s stored for %s cannot be enrolled under a second id',
  async (release, name) => {
    const { baton, context } = await openStack(release);
    const id = validatorId.parse(name);
    const stored = (await records().readConfig(id)) ?? (await records().past.retirement(id));
    const renamed = { ...stored?.config, id: validatorId.parse('renamed') };
    const path = file('validators.yaml', stringify({ version: 1, validators: [renamed] }));
    const { plain } = sample<StoredKeys>(release, 'keys.json');
    const key = file('key', Buffer.from(plain[name] ?? '', 'base64'));
    expect(await baton('seal', renamed.id, '--key-file', key, '--file', path)).toEqual(succeeded);
    const { text } = await baton('apply', path, '--yes', '--attest', statement);
    expect(text).toMatch(new RegExp(`KeyInUse.*${name}`));
    expect(await records().readConfig(renamed.id)).toBeUndefined();
    expect(await context.lease.read(renamed.id)).toBeUndefined();
  },
);

describe.each(laterReleases)('what 0f1f427 added, as %s stored it', (release) => {
  const carried = validatorId.parse('carried');

  test('undo restores the configuration before the last change', async () => {
    const { baton } = await openStack(release);
    const id = validatorId.parse('changed');
    const before = await records().past.readPrevious(
      id,
      (await records().readConfig(id))?.hash ?? '',
    );
    expect(before).toBeDefined();
    expect(await baton('undo', id, '--yes')).toEqual(succeeded);
    expect((await records().readConfig(id))?.config).toEqual(before);
  });

  test('undo brings a retired validator back', async () => {
    const { baton, context } = await openStack(release);
    // On Solana, silence takes time and also covers the recent slots.
    let nowMs: number = context.clock.epochMs();
    const time = vi.spyOn(context.clock, 'epochMs');
    time.mockImplementation(() => epochMs((nowMs += 1_000)));
    onTestFinished(() => time.mockRestore());
    vi.spyOn(context.chains, 'hasSignedAbove').mockResolvedValue(false);
    chainSignedBy();
    expect(await baton('undo', 'retired', '--yes')).toEqual(succeeded);
    expect(await records().readFleet()).toContain('retired');
  });

  test('an exported validator stays retired', async () => {
    const { baton } = await openStack(release);
    expect((await baton('undo', carried, '--yes')).text).toContain('ValidatorRetired');
    expect(await records().readConfig(carried)).toBeUndefined();
  });

  test('an exported key enrols in the other stack, above its watermark', async () => {
    const { otherStack, plain } = sample<Required<StoredKeys>>(release, 'keys.json');
    const { vault } = sample<{ vault: { publicKey: string; watermark: { height: number } } }>(
      release,
      'exported-key.json',
    );
    const { baton, context } = await startStack(otherStack);
    const node = 'i-0ceda00000000003';
    const validator = {
      id: carried,
      chain: { kind: 'cometbft', chainId: 'carried', publicKey: vault.publicKey },
      holder: 'cedar',
      nodes: [
        { name: 'cedar', id: node, principal: `arn:aws:sts::222222222222:assumed-role/n/${node}` },
      ],
      vantages: [1, 2].map((port) => ({ name: `v${port}`, url: `http://127.0.0.1:${port}` })),
      policy: { mode: 'watch', approvers: ['role/baton-approver'] },
    };
    const path = file('validators.yaml', stringify({ version: 1, validators: [validator] }));
    set({ head: vault.watermark.height - 10 });
    expect(await baton('import-key', sampleFile(release, 'exported-key.json'))).toEqual(succeeded);
    expect(await baton('apply', path, '--yes', '--attest', statement)).toEqual(succeeded);
    const { sealed, watermark } = (await context.lease.read(carried)) ?? {};
    expect(watermark).toEqual(vault.watermark);
    const key = sealed && (await context.keys.open({ sealed, validator: carried }));
    expect(key?.toString('base64')).toBe(plain[carried]);
  });
});

test('a validator that d2b13393 prepared and handed over enrols with the key that it sealed', async () => {
  const { baton, context } = await openStack('d2b13393');
  const id = validatorId.parse('prepared');
  const validators = [await records().monitored.readPrepared(id)];
  const path = file('validators.yaml', stringify({ version: 1, validators }));
  chainSignedBy();
  expect(await baton('apply', path, '--yes', '--attest', statement)).toEqual(succeeded);
  const sealed = (await context.lease.read(id))?.sealed;
  const key = sealed && (await context.keys.open({ sealed, validator: id }));
  expect(key?.toString('base64')).toBe(sample<StoredKeys>('d2b13393', 'keys.json').plain[id]);
});
