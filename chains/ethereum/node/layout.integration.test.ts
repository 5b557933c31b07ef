import {
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import {
  clientNames,
  makeKeystore,
  testKeys,
  writeClientFolders,
  writeFile,
  type ClientFolders,
} from '../../../test/support/chains/ethereum-layouts.ts';
import {
  chainRoot,
  folder,
  publicKeys,
  startingWatermark,
  useEthereumFolder,
} from '../../../test/support/chains/ethereum.ts';
import { createLaunchSite } from '../../../test/support/guard/launch-host.ts';
import { makeInvocation, makeLaunch } from '../../../test/support/guard/launch.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import type { DriverConfig } from '../../interface/node/driver.ts';
import type { ClientLaunch, Invocation } from '../../interface/node/launch.ts';
import type { ClientLayout, LayoutContext } from '../../interface/node/layout.ts';
import type { ClientName } from './clients/client.ts';
import { findClient } from './clients/find-client.ts';
import { recordImport } from './import-record.ts';
import { inspectLayout } from './layout.ts';

useEthereumFolder();

const guardUrl = 'http://127.0.0.1:7450';
const signerMode = { mode: 'signer', signerPort: 7450 };
const keymanagerMode = ({ keystoreDirs, tokenFile }: ClientFolders) => ({
  mode: 'keymanager',
  keymanager: { url: 'http://127.0.0.1:5062', restartProves: true, keystoreDirs, tokenFile },
});

const data = (path = ''): string => join(folder, 'data', path);
const fill = (text: string): string =>
  text.replaceAll('<data>', data()).replaceAll('<file>', join(folder, 'settings'));
const stopped = (...command: Parameters<typeof makeInvocation>): ClientLaunch =>
  makeLaunch({ next: [makeInvocation(...command)] });

const inspect = (
  launch: ClientLaunch,
  chain: object = signerMode,
  context: Partial<LayoutContext> = {},
): Promise<ClientLayout> =>
  inspectLayout({
    config: {
      chain: {
        kind: 'ethereum',
        publicKeys,
        genesisValidatorsRoot: chainRoot,
        beacon: 'http://127.0.0.1:5052',
        ...chain,
      },
      unit: 'validator.service',
      paths: { keyDir: folder, stateDir: folder },
    } as unknown as DriverConfig,
    launch,
    home: undefined,
    ...context,
    signal: new AbortController().signal,
  });

const walk = (path: string): string[] => {
  if (!existsSync(path)) return [];
  return statSync(path).isFile()
    ? [path]
    : readdirSync(path).flatMap((name) => walk(join(path, name)));
};

const findKeys = async (
  layout: ClientLayout,
  places: readonly string[],
  match = 'key',
): Promise<string[]> => {
  const found: string[] = [];
  for (const path of new Set(places.flatMap(walk))) {
    if ((await layout.recognize({ path, text: readFileSync(path, 'utf8') })) === match)
      found.push(path);
  }
  return found.sort();
};

const expectOwnKeys = async (layout: ClientLayout, keyFiles: readonly string[]): Promise<void> => {
  const places = [...layout.nextPlaces, ...layout.runningPlaces].filter(
    (place) => !layout.guardPlaces?.some((guarded) => place.startsWith(guarded)),
  );
  expect(layout).toMatchObject({ unknown: null, ownSigner: undefined });
  expect(await findKeys(layout, places)).toEqual([...keyFiles].sort());
  expect(await findKeys(layout, places, 'possible')).toEqual([]);
};

const listCauses = (layout: ClientLayout): string =>
  layout.obstacles.map(({ cause }) => cause).join('\n');

const writeDefinitions = (entries: object[]): string =>
  writeFile(data('validators/validator_definitions.yml'), stringify(entries));

/** Makes the operator's edits, and returns the flags to add. */
const useSigner = (
  name: ClientName,
  url = guardUrl,
  keys: readonly string[] = publicKeys,
): string[] => {
  switch (name) {
    case 'Lighthouse':
      writeDefinitions(
        keys.map((key) => ({ enabled: true, voting_public_key: key, type: 'web3signer', url })),
      );
      return ['--init-slashing-protection'];
    case 'Nimbus':
      return [`--web3-signer-url=${url}`];
    case 'Lodestar':
      return ['--externalSigner.url', url, '--externalSigner.pubkeys', ...keys];
    default:
      return [
        `--validators-external-signer-url=${url}`,
        `--validators-external-signer-public-keys=${keys.join()}`,
      ];
  }
};
const apiFlags = {
  Lighthouse: '--http',
  Prysm: '--rpc',
  Teku: '--validator-api-enabled',
  Nimbus: '--keymanager',
  Lodestar: '--keymanager',
};
const useKeymanager = (name: ClientName): string[] => {
  if (name === 'Lighthouse') writeDefinitions([]);
  return [apiFlags[name]];
};

const inContainer = (environment = {}): Partial<Invocation> => ({
  image: 'client:local',
  environment,
  locate: (path) => (path.startsWith('/volume') ? path.replace('/volume', data()) : null),
});

describe.each(clientNames)('%s', (name) => {
  test.each(['signer', 'keymanager'])(
    'in mode %s, the keys leave and all else stays',
    async (mode) => {
      const client = await writeClientFolders(name, data());
      const chain = mode === 'signer' ? signerMode : keymanagerMode(client);
      const unedited = await inspect(stopped(client.args), chain);
      await expectOwnKeys(unedited, client.keyFiles);
      expect(unedited.obstacles).not.toEqual([]);

      const flags = mode === 'signer' ? useSigner(name) : useKeymanager(name);
      const next = [makeInvocation([...client.args, ...flags])];
      const edited = await inspect(
        makeLaunch({ next, running: [makeInvocation(client.args)] }),
        chain,
      );
      await expectOwnKeys(edited, client.keyFiles);
      expect(edited.obstacles).toEqual([]);

      const moved = client.keyFiles.flatMap((file) => [
        file,
        ...(edited.listAccessories?.(file) ?? []),
      ]);
      for (const path of moved) rmSync(path, { recursive: true, force: true });
      expect(walk(data()).sort()).toEqual(client.keptFiles.sort());
      expect(
        client.keyFiles.map(dirname).filter((path) => /\/0x\w+$/.test(path) && existsSync(path)),
      ).toEqual([]);
      const after = await inspect(makeLaunch({ next, running: next }), chain);
      await expectOwnKeys(after, []);
      expect(after.obstacles).toEqual([]);
    },
  );

  test('is recognized under another name, with its slashing protection', async () => {
    const { args, keyFiles, keptFiles } = await writeClientFolders(name, data());
    const launch = stopped(['/usr/bin/staker', ...args.slice(1)]);
    await expectOwnKeys(await inspect(launch), keyFiles);
    const client = findClient({ launch, home: undefined }, 'next');
    expect(client).toMatchObject({ name, program: ['/usr/bin/staker'], isBeaconNode: false });
    expect(walk(client?.slashingProtection.local ?? '')).toContain(keptFiles[0]);
  });

  test('is found behind a start script that is named after it', async () => {
    const { args, keyFiles } = await writeClientFolders(name, data());
    const site = createLaunchSite();
    site.write({ [`run-${name}`]: `#!/bin/sh\nexec ${args.join(' ')} "$@"\n` });
    site.writeUnit(`ExecStart=/T/run-${name}`);
    await expectOwnKeys(await inspect(await site.read()), keyFiles);
    site.writeUnit(`ExecStart=/T/run-${name} ${useSigner(name).join(' ')}`);
    expect((await inspect(await site.read())).obstacles).toEqual([]);
  });

  test('a container with its own network cannot use the guard as its signer', async () => {
    const { args } = await writeClientFolders(name, data());
    const launch = stopped([...args, ...useSigner(name)], { hasOwnNetwork: true });
    expect(listCauses(await inspect(launch))).toContain('network');
  });

  test('a standby without keys has none', async () => {
    const client = await writeClientFolders(name, data(), []);
    await expectOwnKeys(await inspect(stopped(client.args), keymanagerMode(client)), []);
  });

  test("the keys that the guard imported are not the node's own", async () => {
    const client = await writeClientFolders(name, data());
    recordImport(folder, startingWatermark);
    const next = [makeInvocation(client.args)];
    const layout = await inspect(makeLaunch({ next, running: next }), keymanagerMode(client));
    // Teku's first key lies outside the folder for imports.
    await expectOwnKeys(layout, name === 'Teku' ? client.keyFiles.slice(0, 1) : []);
    const unbound = await inspect(makeLaunch({ next }), keymanagerMode(client), {
      stage: 'unbound',
    });
    await expectOwnKeys(unbound, client.keyFiles);
  });

  test("keystoreDirs must lead to the client's folder, by any path", async () => {
    const client = await writeClientFolders(name, data());
    const launch = stopped([...client.args, ...useKeymanager(name)]);
    const keystoreDirs = client.keystoreDirs.map((path) =>
      path.replace(data(), join(folder, 'disk')),
    );
    const chain = keymanagerMode({ ...client, keystoreDirs });
    expect(listCauses(await inspect(launch, chain))).toContain('keystoreDirs');
    renameSync(data(), join(folder, 'disk'));
    symlinkSync(join(folder, 'disk'), data());
    const linked = await inspect(launch, chain);
    expect(linked.obstacles).toEqual([]);
    await expectOwnKeys(linked, client.keyFiles);
  });

  test("another validator's key blocks the hand-over", async () => {
    const { args } = await writeClientFolders(name, data());
    const ours = [publicKeys[0]];
    const launch = {
      ...stopped([...args, ...useSigner(name, guardUrl, ours)]),
      running: [makeInvocation(args)],
    };
    expect(listCauses(await inspect(launch, { ...signerMode, publicKeys: ours }))).toContain(
      publicKeys[1],
    );
  });

  test('another remote signer never counts as having no key', async () => {
    const { args } = await writeClientFolders(name, data(), []);
    const layout = await inspect(
      stopped([...args, ...useSigner(name, 'http://me:secret@signer.test:9000')]),
    );
    // Nimbus does not list the keys that it expects.
    expect(name === 'Nimbus' ? layout.unknown?.cause : layout.ownSigner).toContain(
      'signer.test:9000',
    );
    expect(listCauses(layout)).toContain('signer.test:9000');
    expect(JSON.stringify(layout)).not.toContain('me:secret');
  });

  test("eth-docker's volume, variables and import folder are read", async () => {
    const client = await writeClientFolders(name, data());
    const source = writeFile(
      join(folder, '.eth/validator_keys/keystore-0.json'),
      await makeKeystore(testKeys[0]),
    );
    const args = [
      'docker-entrypoint-vc.sh',
      ...client.args.map((arg) => arg.replaceAll(data(), '/volume')),
    ];
    useSigner(name);
    const extras: Partial<Record<ClientName, string>> = {
      Lighthouse: '--init-slashing-protection',
      Teku: '--validators-external-signer-public-keys=external-signer',
    };
    const variables = {
      WEB3SIGNER: 'true',
      W3S_NODE: guardUrl,
      VC_EXTRAS: extras[name] ?? '',
    };
    const layout = await inspect({
      ...stopped(args, inContainer(variables)),
      running: [makeInvocation(args, inContainer())],
      files: [join(folder, 'client.yml')],
    });
    await expectOwnKeys(layout, client.keyFiles);
    expect(layout.obstacles).toEqual([]);
    expect(await findKeys(layout, layout.unusedPlaces)).toContain(source);
  });

  test('a folder on no volume is unknown until --home names it', async () => {
    const { args, keyFiles } = await writeClientFolders(name, data());
    const launch = stopped(args, inContainer());
    expect((await inspect(launch)).unknown?.fix).toEqual(wording('--key-file', '--home'));
    await expectOwnKeys(await inspect(launch, signerMode, { home: data() }), keyFiles);
  });
});

const tekuFile = 'data-path: "<data>"\nvalidator-keys:\n  - <data>/keys:<data>/passwords';
test.each<[ClientName, string, string, Record<string, string>?]>([
  ['Teku', 'teku vc -c <file>', tekuFile],
  ['Teku', 'staker --config-file=<file> validator-client', tekuFile],
  ['Teku', 'java -Xmx2g -classpath /lib/a.jar tech.pegasys.teku.Teku vc -c<file>', tekuFile],
  ['Teku', 'teku vc', tekuFile, { TEKU_CONFIG_FILE: '<file>' }],
  [
    'Teku',
    'teku vc -c <file> --data-base-path <data>',
    'data-path: /old\nvalidator-keys: /old:/old',
    { TEKU_VALIDATOR_KEYS: '/none:/none,<data>/keys:<data>/passwords', TEKU_DATA_PATH: '/old' },
  ],
  [
    'Prysm',
    'prysm.sh validator --config-file <file>',
    'wallet-dir: <data>/wallet\nwallet-password-file: <data>/password.txt',
  ],
  ['Nimbus', 'nimbus_validator_client --config-file=<file>', 'data-dir = "<data>" # disk 2'],
  ['Nimbus', 'nimbus_validator_client --config-file:<file> -d:<data>', "data-dir = '/old'"],
  ['Lodestar', 'node /app/lodestar.js validator --rcConfig <file>', '{"dataDir": "<data>"}'],
  [
    'Lodestar',
    'lodestar validator --rcConfig=<file>',
    'dataDir: /old',
    { LODESTAR_DATA_DIR: '<data>' },
  ],
])('%s reads its configuration file with: %s', async (name, command, text, variables = {}) => {
  const { keyFiles } = await writeClientFolders(name, data());
  const file = writeFile(fill('<file>'), fill(text));
  const environment = Object.fromEntries(
    Object.entries(variables).map(([key, value]) => [key, fill(value)]),
  );
  const layout = await inspect(stopped(fill(command), { environment }));
  await expectOwnKeys(layout, keyFiles);
  expect(layout.settingsFiles).toEqual([file]);
});

test.each<[ClientName, string, string]>([
  ['Lighthouse', 'lighthouse --network hoodi vc', '.lighthouse/hoodi'],
  ['Lighthouse', 'lighthouse v --testnet-dir /net', '.lighthouse/custom'],
  ['Prysm', 'validator --wallet-dir ~/a/wallet --wallet-password-file ~/a/password.txt', 'a'],
  ['Teku', 'teku vc', '.local/share/teku'],
  ['Nimbus', 'nimbus_validator_client', '.cache/nimbus/BeaconNode'],
  ['Lodestar', 'lodestar validator --network=hoodi', '.local/share/lodestar/hoodi'],
])("%s needs its user's home with: %s", async (name, command, path) => {
  const { keyFiles } = await writeClientFolders(name, join(folder, path));
  const layout = await inspect(stopped(command, { userHome: folder }));
  expect(await findKeys(layout, layout.nextPlaces)).toContain(keyFiles.at(-1));
  expect((await inspect(stopped(command))).unknown?.option).toBe('--key-file');
});

test.each([
  ['vouch --base-dir <data>', 'validator.service'],
  ['/opt/start-prysm.py', 'validator.service'],
  ['lighthouse bn --datadir <data>', 'validator.service'],
  ['lighthouse vc --datadir <data> --http $EXTRA', '$EXTRA'],
  ['teku vc --data-path <data> --validator-keys $KEYS:/passwords', '$KEYS'],
  ['teku vc --data-path <data> -c <data>/missing.yaml', 'missing.yaml'],
  ['teku vc -c <file>', 'settings:2'],
  ['nimbus_validator_client --config-file=<file>', 'settings:1'],
  ['lodestar validator --dataDir <data> --fromMnemonic hunter2', '--fromMnemonic'],
])('the keys are unknown with: %s', async (command, cause) => {
  writeFile(fill('<file>'), 'network: hoodi\npassword: hunter2: x');
  const layout = await inspect(stopped(fill(command)));
  expect(layout.unknown?.cause).toContain(cause);
  expect(layout.unknown?.fix).toContain('--key-file');
  expect(JSON.stringify(layout)).not.toContain('hunter2');
});

test.each<[ClientName, string, string]>([
  ['Teku', '--validator-keys=/one.json:/one.txt', '/one.json'],
  ['Teku', '--exit-when-no-validator-keys-enabled=true', 'exit-when'],
  ['Teku', '--validator-api-enabled=false', 'API'],
  ['Lodestar', '--importKeystores <data>/keystores', 'importKeystores'],
  ['Prysm', '--remote-signer-url=http://signer.test', 'signer.test'],
  ['Lighthouse', '--builder-proposals', 'validator_definitions.yml'],
])('%s cannot take the keys from its guard with %s', async (name, flags, cause) => {
  const client = await writeClientFolders(name, data());
  const launch = stopped([...client.args, apiFlags[name], ...fill(flags).split(' ')]);
  const layout = await inspect(launch, keymanagerMode(client));
  expect(layout.obstacles).toHaveLength(1);
  expect(listCauses(layout)).toContain(cause);
});

test.each([
  ['teku --data-path=<data>', 'beacon node'],
  ['nimbus_beacon_node --data-dir=<data>', 'beacon node'],
  ['beacon-chain --accept-terms-of-use', 'beacon node'],
  ['lodestar validator --dataDir <data>', 'several'],
  ['validator accounts import --keys-dir=<data>/deposit', 'deposit'],
])('a unit that also runs "%s" is refused', async (command, cause) => {
  const { args } = await writeClientFolders('Prysm', data());
  const next = [makeInvocation(fill(command)), makeInvocation([...args, ...useSigner('Prysm')])];
  expect(listCauses(await inspect(makeLaunch({ next })))).toContain(cause);
});

test.each(['Lighthouse', 'Prysm', 'Lodestar'] as const)(
  '%s leaves its keystores unused beside a remote signer',
  async (name) => {
    const { args, keyFiles } = await writeClientFolders(name, data());
    const layout = await inspect(stopped([...args, ...useSigner(name)]));
    await expectOwnKeys(layout, []);
    expect(await findKeys(layout, layout.unusedPlaces)).toEqual(expect.arrayContaining(keyFiles));
  },
);

test('Lighthouse loads the keystores that its definitions name, and those it discovers', async () => {
  const { args, keyFiles } = await writeClientFolders('Lighthouse', data());
  const elsewhere = writeFile(join(folder, 'vault/first'), await makeKeystore(testKeys[0]));
  writeDefinitions([
    {
      enabled: true,
      voting_public_key: publicKeys[0],
      type: 'local_keystore',
      voting_keystore_path: elsewhere,
    },
  ]);
  await expectOwnKeys(await inspect(stopped(args)), [elsewhere, ...keyFiles.slice(1)]);
  await expectOwnKeys(await inspect(stopped([...args, '--disable-auto-discover'])), [elsewhere]);
});

test.each<[ClientName, string, string]>([
  ['Teku', 'validator/key-manager/remote/key.json', 'url'],
  ['Nimbus', 'validators/key/remote_keystore.json', 'remote'],
  ['Lodestar', 'remoteKeys/key', 'url'],
])('%s signs with the remote keys that it has stored', async (name, path, field) => {
  const { args } = await writeClientFolders(name, data(), []);
  writeFile(data(path), JSON.stringify({ pubkey: publicKeys[0], [field]: 'http://signer.test' }));
  expect((await inspect(stopped(args))).ownSigner).toContain('signer.test');
});

test('a Prysm wallet of a thousand keys is only a possible key without its password', async () => {
  const { args, keyFiles } = await writeClientFolders(
    'Prysm',
    data(),
    Array.from({ length: 1_000 }, () => testKeys[0]),
  );
  await expectOwnKeys(await inspect(stopped(args)), keyFiles);
  writeFile(data('password.txt'), 'wrong');
  const layout = await inspect(stopped(args));
  expect(await findKeys(layout, layout.nextPlaces, 'possible')).toEqual(keyFiles);
});

test('a Prysm wallet opens with a password whose accents Prysm has dropped', async () => {
  const { args, keyFiles } = await writeClientFolders('Prysm', data());
  writeFile(data('password.txt'), 'corréct hörse battery');
  await expectOwnKeys(await inspect(stopped(args)), keyFiles);
});
