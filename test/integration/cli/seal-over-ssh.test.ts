import { execFileSync } from 'node:child_process';
import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { inspect } from 'node:util';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { createOutput } from '../../../cli/io/output.ts';
import { locateKey } from '../../../cli/operations/seal/locate-key.ts';
import { seal, type SealOptions } from '../../../cli/operations/seal/seal.ts';
import type { SshHost } from '../../../cli/operations/ssh/host.ts';
import type { KeyFiles } from '../../../core/guard/key-files.ts';
import { password, writeFile } from '../../support/chains/ethereum-layouts.ts';
import {
  createTestContext,
  hub,
  records,
  useCli,
  writeValidators,
} from '../../support/cli/cli-harness.ts';
import { hubKey, makeConfig, makeKeyFromSeed } from '../../support/core.ts';
import {
  clientKeys,
  createKeyHolder,
  listChangeTimes,
  toSolanaFile,
  type KeyHolder,
} from '../../support/key-holder.ts';
import { openLocalHost } from '../../support/ssh.ts';
import { readableLayouts, type UnitLayout } from '../../support/guard/unit-layouts.ts';

useCli();

const sealFrom = (holder: KeyHolder, keyFile: string, options: SealOptions = {}) => {
  const context = createTestContext({
    ...createOutput({ json: false, verbose: false }),
    progress: () => undefined,
  });
  const file = writeValidators(holder.fields, 'v.yaml');
  return seal(context, hub, keyFile, { host: holder.host, file, ...options });
};

const locate = (holder: KeyHolder, files: KeyFiles | undefined = holder.report()) =>
  locateKey(holder.host, makeConfig(holder.fields), files);

/** The fake KMS of these tests encrypts nothing. */
const readSealed = async (): Promise<Buffer> =>
  Buffer.from((await records().readVault(hub))?.box ?? '', 'base64');

const expectLocatedAndSealed = async (holder: KeyHolder, files: KeyFiles): Promise<void> => {
  const { keyFile = '', ...rest } = (await locate(holder, files)) ?? {};
  await sealFrom(holder, keyFile, rest);
  expect(await readSealed()).toEqual(holder.plaintext);
};

describe.each(Object.entries(clientKeys))('the key of %s', (_, writeKey) => {
  test.each(['loaded', 'kept'])(
    'is found and sealed while %s, with no file written',
    async (role) => {
      const holder = await createKeyHolder(writeKey);
      const files = role === 'kept' ? holder.handOver() : holder.report();
      for (const name of ['TMPDIR', 'HOME']) vi.stubEnv(name, holder.root);
      onTestFinished(() => void vi.unstubAllEnvs());
      const outputs: Buffer[] = [];
      const host: SshHost = {
        ...holder.host,
        // The shell ends any program that writes a byte to a file.
        run: async (script, options) => {
          const output = await holder.host.run(`ulimit -f 0\n${script}`, options);
          if (options.action.startsWith('reading /')) outputs.push(output);
          return output;
        },
      };
      const before = listChangeTimes(holder.root);
      await expectLocatedAndSealed({ ...holder, host }, files);
      expect(listChangeTimes(holder.root)).toEqual(before);
      expect(new Set(Buffer.concat(outputs)), 'what is left in memory').toEqual(new Set([0]));
    },
  );
});

describe('seal from another machine', () => {
  test("never falls back on this machine's file of the same name", async () => {
    const holder = await createKeyHolder(clientKeys.CometBFT);
    const host = openLocalHost({ env: { PATH: '/nowhere' } });
    await expect(sealFrom(holder, holder.keyFiles[0] ?? '', { host })).rejects.toMatchObject({
      code: 'SetupFailed',
    });
  });

  test('gives a daemon every byte unchanged', async () => {
    const holder = await createKeyHolder(clientKeys.CometBFT);
    const bytes = Buffer.from(Array.from({ length: 512 }, (_, index) => index % 256));
    writeFileSync(join(holder.root, 'key'), bytes);
    await sealFrom(holder, join(holder.root, 'key'), { raw: true, file: undefined });
    expect(await readSealed()).toEqual(bytes);
  });

  const cutShort = hubKey.file.slice(0, -8);
  test.each<[string, string, (path: string) => unknown]>([
    ['missing', 'InputInvalid', () => undefined],
    ['a folder', 'InputInvalid', (path) => mkdirSync(path)],
    ['a pipe', 'InputInvalid', (path) => execFileSync('mkfifo', [path])],
    ['a broken link', 'InputInvalid', (path) => symlinkSync('nowhere', path)],
    ['empty', 'KeyInvalid', (path) => writeFile(path, '')],
    ['cut short', 'KeyInvalid', (path) => writeFile(path, cutShort)],
    ['too large', 'KeyTooLarge', (path) => writeFile(path, hubKey.file.repeat(5_000))],
  ])('refuses a key file that is %s, and quotes none of it', async (_, code, create) => {
    const holder = await createKeyHolder(clientKeys.CometBFT);
    const path = join(holder.root, 'key');
    create(path);
    const error: unknown = await sealFrom(holder, path).catch((cause: unknown) => cause);
    expect(error).toMatchObject({ code, field: '--key-file' });
    expect(inspect(error)).toContain(path);
    expect(inspect(error)).not.toContain(hubKey.seed.toString('base64').slice(0, 16));
    expect(await records().readVault(hub)).toBeUndefined();
  });

  test('takes the password directly, and does not quote a wrong one', async () => {
    const holder = await createKeyHolder(clientKeys.Prysm);
    const [wallet = ''] = holder.keyFiles;
    const error: unknown = await sealFrom(holder, wallet, { password: 'tr0ub4dor' }).catch(
      (cause: unknown) => cause,
    );
    expect(error).toMatchObject({ code: 'KeyInvalid' });
    expect(inspect(error)).not.toContain('tr0ub4dor');
    await sealFrom(holder, wallet, { password });
    expect(await readSealed()).toEqual(holder.plaintext);
  });

  test('follows links to keystores, also in a circle', async () => {
    const holder = await createKeyHolder(clientKeys.Nimbus);
    const folder = dirname(holder.keyFiles[0] ?? '');
    renameSync(folder, join(holder.root, 'elsewhere'));
    symlinkSync(join(holder.root, 'elsewhere'), folder);
    symlinkSync('.', join(dirname(folder), 'self'));
    await sealFrom(holder, `${dirname(folder)}/`, { password });
    expect(await readSealed()).toEqual(holder.plaintext);
  });
});

describe('locateKey', () => {
  test('finds all keystores although the report lists only some', async () => {
    const holder = await createKeyHolder(clientKeys.Lodestar);
    const cache = holder.accessories?.find((path) => path.endsWith('.cache')) ?? '';
    const other = join(holder.root, 'client/keystores/0x00/voting-keystore.json');
    await expectLocatedAndSealed(holder, holder.report([holder.keyFiles[0] ?? '', other, cache]));
  });

  test.each(['Prysm', 'Nimbus'] as const)(
    "finds the keys of %s although eth-docker's checkout has a second set",
    async (client) => {
      const holder = await createKeyHolder(clientKeys[client]);
      const imported = '/home/staker/eth-docker/.eth/validator_keys/keystore-0.json';
      await expectLocatedAndSealed(holder, holder.report([imported, ...holder.keyFiles]));
    },
  );

  const option = '--wallet-password-file /T/unlock';
  test.each<[string, UnitLayout]>([
    ...Object.entries(readableLayouts).map(([name, toLayout]): [string, UnitLayout] => [
      name,
      toLayout('v', option),
    ]),
    [
      'a configuration file',
      {
        unit: 'ExecStart=v --config-file=/T/prysm.yaml',
        files: { 'prysm.yaml': 'wallet-password-file: "/T/unlock"' },
      },
    ],
    ['a launcher whose client runs', { unit: 'ExecStart=start.py', running: `v ${option}` }],
    [
      'a mount',
      { unit: 'ExecStart=docker run -v /T:/keys img v --wallet-password-file=/keys/unlock' },
    ],
  ])("finds Prysm's password file with %s", async (_, layout) => {
    const holder = await createKeyHolder(clientKeys.Prysm);
    const passwordFile = writeFile(join(holder.setUnit(layout), '../../unlock'), password);
    expect(await locate(holder)).toEqual({ keyFile: holder.keyFiles[0], passwordFile });
  });

  test('finds the default places if the guard cannot name any', async () => {
    const holder = await createKeyHolder(clientKeys.Nimbus);
    expect(await locate({ ...holder, host: openLocalHost() })).toHaveProperty('passwordFile');
  });

  test('names no password file that does not open the wallet', async () => {
    const holder = await createKeyHolder(clientKeys.Prysm);
    writeFile(join(holder.root, 'client/password.txt'), 'another');
    expect(await locate(holder)).toEqual({ keyFile: holder.keyFiles[0] });
  });

  test('takes one of several identical files, and two different ones only on Solana', async () => {
    const holder = await createKeyHolder(clientKeys.Solana);
    const second = writeFile(join(holder.root, 'voter.json'), toSolanaFile(hubKey));
    const files = holder.report([...holder.keyFiles, second]);
    expect(await locate(holder, files)).toEqual({ keyFile: holder.keyFiles[0] });
    writeFile(second, toSolanaFile(makeKeyFromSeed(Buffer.alloc(32, 9))));
    expect(await locate(holder, files)).toEqual({
      keyFile: holder.keyFiles[0],
      moreFiles: [second],
    });
    expect(await locateKey(holder.host, makeConfig(), files)).toBeUndefined();
  });

  test('finds nothing if a configured keystore is missing', async () => {
    const holder = await createKeyHolder(clientKeys.Nimbus);
    rmSync(holder.keyFiles[1] ?? '');
    expect(await locate(holder)).toBeUndefined();
  });

  test('finds nothing without a report, or among copies', async () => {
    const holder = await createKeyHolder(clientKeys.CometBFT);
    expect(await locateKey(holder.host, makeConfig(), undefined)).toBeUndefined();
    const files = holder.keyFiles.map((path) => ({ path, role: 'copy' as const }));
    expect(await locate(holder, { ...holder.report(), files })).toBeUndefined();
  });

  test('fails, instead of finding nothing, if the machine does not respond', async () => {
    const holder = await createKeyHolder(clientKeys.Prysm);
    const run: SshHost['run'] = (script, options) =>
      holder.host.run(script.includes('--hand passwords') ? 'exit 255' : script, options);
    await expect(locate({ ...holder, host: { ...holder.host, run } })).rejects.toMatchObject({
      code: 'SetupFailed',
    });
  });
});
