import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { loadBls } from '../../../chains/ethereum/keys/bls.ts';
import type { KeyFiles } from '../../../core/guard/key-files.ts';
import * as layouts from '../../../test/support/chains/ethereum-layouts.ts';
import { hubKey, makeConfig, makeKeyFromSeed } from '../../../test/support/core.ts';
import {
  clientKeys,
  createKeyHolder,
  ethereumKeys,
  listChangeTimes,
  toAddress,
  toNearFile,
  toSolanaFile,
  type KeyHolder,
} from '../../../test/support/key-holder.ts';
import type { SshHost } from '../ssh/host.ts';
import { removeKeptKey, type RemovalOptions } from './remove-kept-key.ts';

const { writeFile, makeKeystore, makePrysmWallet, testKeys, password } = layouts;
const other = makeKeyFromSeed(Buffer.alloc(32, 9));
const bls = await loadBls();
const makeBlsKey = (fill: number): layouts.TestKey => {
  const secret = Buffer.alloc(32, fill);
  return { publicKey: bls(secret).publicKey, secret: secret.toString('hex') };
};

const remove = (holder: KeyHolder, files: KeyFiles, options: RemovalOptions = {}) =>
  removeKeptKey(holder.host, makeConfig(holder.fields), files, {
    sealed: holder.sealed,
    ...options,
  });

const listKept = ({ keptFolder }: KeyHolder): string[] =>
  fs
    .readdirSync(keptFolder)
    .filter((name) => name !== 'record.json')
    .map((name) => join(keptFolder, name))
    .sort();

const listLeft = ({ left }: { left: { path: string }[] }): string[] =>
  left.map(({ path }) => path).sort();

describe.each(Object.entries(clientKeys))('the kept key of %s', (_, writeKey) => {
  test('is removed, and nothing else is touched', async () => {
    const holder = await createKeyHolder(writeKey);
    const files = holder.handOver();
    const kept = listKept(holder);
    const before = listChangeTimes(holder.root);
    const { removed, left } = await remove(holder, files);
    expect({ removed: removed.sort(), left }).toEqual({ removed: kept, left: [] });
    expect(listKept(holder)).toEqual([]);
    const changed = Object.entries(listChangeTimes(holder.root))
      .filter(([name, time]) => before[name] !== time)
      .map(([name]) => join(holder.root, name));
    expect(changed).toEqual([holder.keptFolder]);
    expect(fs.readdirSync(holder.keptFolder)).toEqual(['record.json']);
    expect(await remove(holder, files)).toEqual({ removed: [], left: [] });
  });

  test('stays if another key is sealed', async () => {
    const holder = await createKeyHolder(writeKey);
    const files = holder.handOver();
    const keys = listKept(holder).filter((path) => !path.endsWith('.lock'));
    const result = await remove(holder, files, { sealed: { publicKey: other.publicKey } });
    expect(listKept(holder)).toEqual(keys);
    expect(listLeft(result)).toEqual(keys);
  });
});

describe('a file beside the key', () => {
  const withBlsKey = JSON.stringify({ ...JSON.parse(hubKey.file), bls_priv_key: 'c2VjcmV0' });
  const withVoter = `{"identity": ${toSolanaFile(hubKey)}, "voter": ${toSolanaFile(other)}}`;
  const misnamed = async (): Promise<string> =>
    makeKeystore({ ...testKeys[0], secret: testKeys[0].secret + makeBlsKey(9).secret });
  test.each<[string, keyof typeof clientKeys, () => string | Promise<string>]>([
    ['a generated key', 'CometBFT', () => other.file],
    ['a second key in another field', 'CometBFT', () => withBlsKey],
    ['a damaged key', 'CometBFT', () => hubKey.file.slice(0, -8)],
    ['another voter', 'Solana', () => withVoter],
    ["the account's earlier key", 'NEAR', () => toNearFile(other)],
    ['a phrase without a public key', 'Polkadot', () => '"//Bob"'],
    ['a withdrawal key', 'Prysm', () => makeKeystore(makeBlsKey(9))],
    ['a further key in its wallet', 'Prysm', () => makePrysmWallet([...testKeys, makeBlsKey(9)])],
    ['more secrets than it names', 'Prysm', misnamed],
    ['notes', 'Nimbus', () => 'abandon abandon art'],
  ])('stays and is named if it holds %s', async (_, client, createText) => {
    const holder = await createKeyHolder(clientKeys[client]);
    const text = await createText();
    const result = await remove(holder, holder.handOver([writeFile(join(holder.root, 'x'), text)]));
    expect(listKept(holder).map((path) => fs.readFileSync(path, 'utf8'))).toEqual([text]);
    expect(listLeft(result)).toEqual(listKept(holder));
    expect(result.left[0]?.reason.replace(holder.root, '')).toMatchSnapshot();
  });

  test('keeps the passwords if it is a keystore that stays', async () => {
    const holder = await createKeyHolder(clientKeys.Nimbus);
    const foreign = writeFile(join(holder.root, 'x.json'), await makeKeystore(makeBlsKey(9)));
    await remove(holder, holder.handOver([foreign]));
    const texts = listKept(holder).map((path) => fs.readFileSync(path, 'utf8'));
    expect(texts.filter((text) => text === password)).toHaveLength(testKeys.length);
  });

  test("goes if it is Solana's sealed voter", async () => {
    const holder = await createKeyHolder(clientKeys.Solana);
    const files = holder.handOver([writeFile(join(holder.root, 'voter'), toSolanaFile(other))]);
    await remove(holder, files, { sealed: { ...holder.sealed, voter: toAddress(other) } });
    expect(listKept(holder)).toEqual([]);
  });
});

test.each([
  ['CometBFT', 0],
  ['Prysm', 0],
  ['NEAR', 1],
] as const)('without the vault, %s leaves %i files', async (client, count) => {
  const holder = await createKeyHolder(clientKeys[client]);
  const { left } = await remove(holder, holder.handOver(), { sealed: undefined });
  expect([left.length, listKept(holder).length]).toEqual([count, count]);
});

test('removes more files than the report lists', async () => {
  const keys = Array.from({ length: 12 }, (_, index) => makeBlsKey(index + 1));
  const holder = await createKeyHolder(ethereumKeys('Lighthouse', keys));
  const files = holder.handOver();
  const { removed } = await remove(holder, files);
  expect(removed.length).toBeGreaterThan(files.files.length);
  expect(listKept(holder)).toEqual([]);
});

describe("Prysm's wallet, once the unit no longer names its password", () => {
  test('opens with the settings that the hand-over saved', async () => {
    const holder = await createKeyHolder(clientKeys.Prysm);
    const content = Buffer.from(`[Service]\nExecStart=${holder.args?.join(' \\\n  ')}\n`).toString(
      'base64',
    );
    const before = { uid: 0, gid: 0, mode: 0o644, isLink: false, content };
    const path = holder.setUnit({ unit: 'ExecStart=validator' });
    await remove(holder, holder.handOver([], { settings: [{ path, before, after: null }] }));
    expect(listKept(holder)).toEqual([]);
  });

  test('stays until the password is given', async () => {
    const holder = await createKeyHolder(clientKeys.Prysm);
    const files = holder.handOver();
    holder.setUnit({ unit: 'ExecStart=validator' });
    expect(listLeft(await remove(holder, files))).toEqual([files.files[0]?.path]);
    await remove(holder, files, { password });
    expect(listKept(holder)).toEqual([]);
  });
});

describe('the key stays whole', () => {
  const moveAndLink = (path: string, target: string): void => {
    fs.renameSync(path, target);
    fs.symlinkSync(target, path);
  };
  test.each<[string, (holder: KeyHolder, kept: string) => unknown]>([
    ['it is a link', ({ root }, kept) => moveAndLink(kept, join(root, 'target'))],
    ['its folder is a link', ({ root, keptFolder }) => moveAndLink(keptFolder, join(root, 'to'))],
    ['it has a hard link', ({ root }, kept) => fs.linkSync(kept, join(root, 'backup'))],
    ['the record is damaged', ({ keptFolder }) => writeFile(join(keptFolder, 'record.json'), '{')],
    ['a hand-back has begun', ({ keptFolder }) => writeFile(join(keptFolder, '../own-key'), '')],
  ])('if %s', async (_, change) => {
    const holder = await createKeyHolder(clientKeys.CometBFT);
    const files = holder.handOver();
    const [kept = ''] = listKept(holder);
    change(holder, kept);
    expect(await remove(holder, files)).toEqual({ removed: [], left: [expect.anything()] });
    expect(fs.readFileSync(kept, 'utf8')).toBe(hubKey.file);
  });

  test('if the guard reports an unfinished hand-over', async () => {
    const holder = await createKeyHolder(clientKeys.CometBFT);
    const { left } = await remove(holder, { ...holder.handOver(), handOver: 'pending' });
    expect([left.length, listKept(holder).length]).toEqual([1, 1]);
  });

  test('if another one takes its place after the comparison', async () => {
    const holder = await createKeyHolder(clientKeys.CometBFT);
    const files = holder.handOver();
    const [kept = ''] = listKept(holder);
    const run: SshHost['run'] = async (script, options) => {
      const output = await holder.host.run(script, options);
      writeFile(kept, other.file);
      return output;
    };
    const result = await remove({ ...holder, host: { ...holder.host, run } }, files);
    expect(listLeft(result)).toEqual([kept]);
    expect(fs.readFileSync(kept, 'utf8')).toBe(other.file);
  });
});

test('overwrites the key before it removes the name', async () => {
  const holder = await createKeyHolder(clientKeys.CometBFT);
  const files = holder.handOver();
  const handle = fs.openSync(listKept(holder)[0] ?? '', 'r');
  await remove(holder, files);
  const content = fs.readFileSync(handle, 'latin1');
  fs.closeSync(handle);
  expect(content).not.toContain('priv_key');
});

test.each(['ln', 'shred', 'rm'])('finishes although every run is killed after %s', async (name) => {
  const holder = await createKeyHolder(clientKeys.Lighthouse);
  const files = holder.handOver();
  const count = listKept(holder).length;
  holder.install(name, `PATH=\${PATH#*:} ${name} "$@"; kill -9 $PPID`);
  await expect(remove(holder, files)).rejects.toMatchObject({ code: 'SetupFailed' });
  for (let run = 2; run < count; run += 1) await remove(holder, files).catch(() => undefined);
  fs.rmSync(join(holder.root, 'bin', name));
  expect((await remove(holder, files)).left).toEqual([]);
  expect(listKept(holder)).toEqual([]);
});
