import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import {
  folder,
  publicKeys,
  startingWatermark,
  useEthereumFolder,
} from '../../../test/support/chains/ethereum.ts';
import { clientNames, writeClientFolders } from '../../../test/support/chains/ethereum-layouts.ts';
import { recordImport } from './import-record.ts';
import { KeystoreFolders } from './keymanager-folders.ts';
import { sealKeystore } from '../keys/keystore.ts';

useEthereumFolder();

type Files = Record<string, string>;
const [ours, anothers] = publicKeys;
let client = '';
let stateDir = '';
let folders: KeystoreFolders;
beforeEach(() => {
  client = join(folder, 'client');
  stateDir = join(folder, 'state');
  mkdirSync(stateDir);
  folders = new KeystoreFolders({ folders: [client], publicKeys: [ours], stateDir });
});

const write = (files: Files, root = client): void => {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  }
};
const read = (root: string): Files =>
  Object.fromEntries(
    (existsSync(root) ? readdirSync(root, { recursive: true, encoding: 'utf8' }) : [])
      .filter((name) => statSync(join(root, name)).isFile())
      .map((name) => [name, readFileSync(join(root, name), 'utf8')]),
  );
const readAside = (): Files => read(join(stateDir, 'set-aside', '1', client));
const importFiles = (files: Files): void => {
  const before = folders.list();
  recordImport(stateDir, startingWatermark);
  write(files);
  expect(folders.recordImport(before)).toBe(true);
};
const keystoreOf = (key: string): string =>
  JSON.stringify({ pubkey: key.slice(2), crypto: { kdf: { params: { n: 262_144 } } } });

describe.each<[string, (key: string) => [keystore: string, password: string]]>([
  ['Teku', (key) => [`local/${key.slice(2)}.json`, `local-passwords/${key.slice(2)}.txt`]],
  ['Nimbus', (key) => [`validators/${key}/keystore.json`, `secrets/${key}`]],
  ['Lodestar', (key) => [`keystores/${key}/voting-keystore.json`, `secrets/${key}`]],
])('%s', (_, getNames) => {
  const filesOf = (key: string, keystore = keystoreOf(key), password = 'secret'): Files => {
    const [keystoreName, passwordName] = getNames(key);
    return { [keystoreName]: keystore, [passwordName]: password };
  };
  const unrelated = {
    ...filesOf(anothers),
    'validators/slashing_protection.sqlite3': 'history',
    'validators/api-token.txt': 'token',
  };
  const stray = { 'keystore-m_12381_3600_0_0_0.json': keystoreOf(ours) };

  test.each<[string, () => unknown, Files]>([
    ["the guard's", () => importFiles(filesOf(ours)), {}],
    [
      "an older guard's",
      async () => {
        const sealed = await sealKeystore({ publicKey: ours, secret: Buffer.alloc(32, 1) });
        recordImport(stateDir, startingWatermark);
        write(filesOf(ours, sealed.keystore, sealed.password));
      },
      {},
    ],
    ["the operator's", () => undefined, filesOf(ours)],
    [
      "the operator's, despite a record",
      () => recordImport(stateDir, startingWatermark),
      filesOf(ours),
    ],
    ["the operator's, beside the guard's", () => importFiles(filesOf(ours)), stray],
  ])('loses only the validator’s key, which is %s', async (_name, arrange, foreign) => {
    await arrange();
    write({ ...unrelated, ...foreign });
    folders.removeKeys();
    expect(read(client)).toEqual(unrelated);
    expect(readAside()).toEqual(foreign);
    expect(readdirSync(client, { recursive: true }).join()).not.toContain(ours.slice(2));
  });
});

describe("Prysm's wallet", () => {
  const wallet = (keys: number): Files => ({
    'all-accounts.keystore.json': JSON.stringify({
      crypto: { cipher: { message: 'ab'.repeat(44 + keys * 120) } },
    }),
  });
  test.each<[string, Files, Files, Files]>([
    ["is erased if it holds only the guard's keys", wallet(0), {}, {}],
    ['is set aside if it held a key before', wallet(1), {}, wallet(2)],
    ['is set aside if a key was added', wallet(0), wallet(3), wallet(3)],
  ])('%s', async (_, before, after, expected) => {
    write(before);
    importFiles(wallet(2));
    write(after);
    folders.removeKeys();
    expect([read(client), readAside()]).toEqual([{}, expected]);
  });
  test.each([
    [0, wallet(0), {}],
    [1, {}, wallet(1)],
  ])('with %i keys of the operator survives', async (keys, left, aside) => {
    write(wallet(keys));
    folders.removeKeys();
    expect([read(client), readAside()]).toEqual([left, aside]);
  });
});

describe("Lighthouse's definitions", () => {
  const name = 'validator_definitions.yml';
  const entry = (key: string): string =>
    `- enabled: true\n  voting_public_key: ${key}\n  type: local_keystore\n  voting_keystore_path: /v/${key}/voting-keystore.json\n  voting_keystore_password: "007"\n`;
  const filesWith = (others: string): Files => ({
    [name]: `---\n${entry(ours)}${others}`,
    [`${ours}/voting-keystore.json`]: keystoreOf(ours),
  });
  test("lose only the guard's entry", async () => {
    importFiles(filesWith(entry(anothers)));
    folders.removeKeys();
    expect([read(client), readAside()]).toEqual([{ [name]: `---\n${entry(anothers)}` }, {}]);
  });
  test("are set aside with the operator's password, and remain a list", async () => {
    write(filesWith(''));
    folders.removeKeys();
    expect([parse(read(client)[name] ?? ''), readAside()]).toEqual([[], filesWith('')]);
  });
});

test.each(clientNames)('the folders that %s leaves lose no content', async (name) => {
  const { keptFiles } = await writeClientFolders(name, client);
  const before = Object.entries(read(client)).filter(([path]) => !path.endsWith('.lock'));
  const all = new KeystoreFolders({ folders: [client], publicKeys, stateDir });
  all.removeKeys();
  expect(all.list().filter(({ kind }) => kind === 'keystore' || kind === 'wallet')).toEqual([]);
  expect(keptFiles.filter((file) => !existsSync(file))).toEqual([]);
  expect({ ...read(client), ...readAside() }).toMatchObject(Object.fromEntries(before));
});

test.each(['', 'key.json'])('only the link to disk/%s is removed', async (target) => {
  const files = { 'key.json': keystoreOf(ours) };
  write(files, join(folder, 'disk'));
  mkdirSync(client);
  symlinkSync(join(folder, 'disk', target), join(client, 'link'));
  folders.removeKeys();
  expect([readdirSync(client), read(join(folder, 'disk'))]).toEqual([[], files]);
});
