import { DynamoDB } from '@aws-sdk/client-dynamodb';
import crypto from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { stringify } from 'yaml';
import { load, withOldNames } from './load.mjs';

/** Runs inside the tree of a release: every import is of its code, and what it writes is what it wrote in the field. Keys and accounts are made up. */

// The local KMS draws its master key, and tells nobody: without it the sealed keys would open nowhere else.
const drawn = [];
const { randomBytes } = crypto;
crypto.randomBytes = (...args) => {
  const bytes = randomBytes(...args);
  if (args[0] === 32) drawn.push(Buffer.from(bytes));
  return bytes;
};
syncBuiltinESMExports();

const [out = ''] = process.argv.slice(2);
const keep = (name, value) =>
  writeFileSync(join(out, name), typeof value === 'string' ? value : JSON.stringify(value));
const [
  { makeWorld },
  { scenarios },
  { answersOf },
  { until },
  { systemClock, randomHex },
  { failover },
  { bundle },
] = await Promise.all(
  [
    ...[
      'local/drill/world.ts',
      'local/drill/scenarios.ts',
      'local/drill/answers.ts',
      'local/drill/until.ts',
      'runtime/clock.ts',
    ],
    ...['cli/commands/failover.ts', 'cli/commands/bundle.ts'],
  ].map((path) => load(path)),
);
const { apply } = await load('cli/commands/apply.ts');
const { seal } = await load('cli/commands/seal.ts');
const { pause } = await load('cli/commands/pause.ts');
const { breaker } = await load('cli/commands/breaker.ts');
const { alertTest } = await load('cli/commands/alert-test.ts');
const { gate } = await load('cli/commands/gate.ts');
const { canonicalJson } = await load('core/canonical.ts', 'core/plan.ts');

const validator = 'drill';
const dir = mkdtempSync(join(tmpdir(), 'baton-samples-'));
const file = (name, text) => {
  writeFileSync(join(dir, name), text, { mode: 0o600 });
  return join(dir, name);
};
const place = '0f0e0d0c-0000-4000-8000-000000000001 net:[4026531840]';
/** Nothing of the machine that this ran on. */
const textOf = (file) =>
  readFileSync(file, 'utf8')
    .replace(/[0-9a-f-]{36} net:\[\d+\]/, place)
    .replaceAll(new RegExp(`${world.dir}/\\w+`, 'g'), '')
    .replaceAll(process.execPath, '/usr/bin/node');
const filesIn = (folder) =>
  Object.fromEntries(
    readdirSync(folder, { withFileTypes: true }).map((entry) => [
      entry.name,
      entry.isDirectory() ? null : textOf(join(folder, entry.name)),
    ]),
  );
/** A release stores all that the earlier ones did. */
const earlierReleases = ['37763fa', '0f1f427', 'd2b13393', '32ff8cbb', 'dbbcb42a'];
const importAfter = (count, script) =>
  earlierReleases.slice(0, count).includes(basename(out)) ? null : import(script);
const later = await importAfter(1, './leaves-0f1f427.mjs');
const third = await importAfter(2, './leaves-d2b13393.mjs');
const fourth = await importAfter(3, './leaves-32ff8cbb.mjs');
const fifth = await importAfter(4, './leaves-dbbcb42a.mjs');
const sixth = await importAfter(5, './leaves-9e564ec3.mjs');

/** A whole failover with two questions to people, and after it a command of each kind. */
const scenario = scenarios.attested;
const world = await makeWorld({
  ...{
    clock: systemClock,
    chain: 'ticker',
    scenario,
    guarded: true,
    keep: false,
    built: null,
    withSlack: false,
  },
  progress: console.error,
  onClose: () => undefined,
});
const { cloud, amber, birch, chain, contextOf } = withOldNames(world);
const dynamo = new DynamoDB({
  endpoint: cloud.endpoints.AWS_ENDPOINT_URL_DYNAMODB,
  region: 'us-east-1',
  credentials: cloud.credentials('arn:aws:iam::123456789012:root'),
});
const items = {};
const look = async () => {
  const { Items = [] } = await dynamo.scan({ TableName: cloud.deployment.table });
  for (const item of Items) items[item.pk.S] = item;
};
try {
  const requester = contextOf('requester');
  const { records } = requester;
  await until(systemClock, 60_000, 'a ready standby', async () => {
    const [standby, active] = [
      await records.readReport(validator, birch.id),
      await records.readReport(validator, amber.id),
    ];
    return standby?.synced && active?.signing;
  });
  await cloud.startSchedules();
  await until(
    systemClock,
    60_000,
    'the watch',
    async () => ((await records.readWatcher('home'))?.round ?? 0) >= 2,
  );
  amber.sandbox.freeze();
  await failover(requester, validator, {
    kind: 'failover',
    reason: 'amber hangs, and nothing reaches it',
    wait: false,
  });
  const answerIfAsked = answersOf({ scenario: scenario.name, ask: null }, world, console.error);
  const ended = await until(systemClock, 120_000, 'the end', async () => {
    await answerIfAsked();
    await look();
    const [one] = cloud.states.executions();
    return one.status !== 'RUNNING' && one;
  });
  console.error(ended);

  const bundleFile = join(dir, 'bundle');
  const made = await bundle(requester, ended.name, { out: bundleFile, force: false });
  writeFileSync(join(out, 'bundle.jsonl.gz'), gzipSync(readFileSync(bundleFile)));
  keep('bundle.last', `${made.json.last}\n`);

  await pause(requester, third ? [validator] : validator, { reason: 'Kernel upgrade.', for: '2h' });
  await failover(requester, validator, {
    kind: 'switchover',
    to: 'birch',
    reason: 'Planned.',
    wait: false,
    at: '03:00',
  }).catch(console.error);
  await alertTest(requester, {}).catch(console.error);
  await records.suspect({
    kind: 'two-signers',
    validator,
    what: 'Two signatures of height 7.',
    by: 'Survey',
    atMs: systemClock.epochMs(),
  });
  await breaker(requester, { clear: '1', reason: 'It was a drill.' });

  // Validators of custody gate are set up without a chain: its head is given.
  const custodian = {
    ...contextOf('custodian'),
    chains: { ...contextOf('custodian').chains, headOf: async () => 100, getHead: async () => 100 },
  };
  const seed = randomBytes(32);
  const { privateKeyOf, rawPublicKeyOf } = await load('runtime/ed25519.ts');
  const publicKey = rawPublicKeyOf(privateKeyOf(seed));
  const cometbft = {
    type: 'tendermint/PrivKeyEd25519',
    value: Buffer.concat([seed, publicKey]).toString('base64'),
  };
  const keyFile = {
    address: '',
    pub_key: { type: 'tendermint/PubKeyEd25519', value: publicKey.toString('base64') },
    priv_key: cometbft,
  };
  const { scryptKeystore, vector } = await load('test/support/keystore.ts');
  const nodes = [amber, birch].map(({ name, id }) => ({
    name,
    id,
    principal: `arn:aws:sts::123456789012:assumed-role/baton-node-${id}/${id}`,
    power: false,
  }));
  const vantages = ['east', 'west'].map((name, index) => ({
    name,
    url: `http://127.0.0.1:${index + 1}`,
  }));
  const gated = (id, of) => ({
    id,
    chain: of,
    custody: 'gate',
    holder: 'amber',
    nodes,
    vantages,
    policy: { approvers: ['role/baton-approver'], haltAfterMs: 10_000 },
  });
  const validators = [
    gated('hub', { kind: 'cometbft', chainId: 'hub', publicKey: publicKey.toString('base64') }),
    gated('beacon', {
      kind: 'ethereum',
      mode: 'signer',
      publicKeys: [vector.publicKey],
      genesisValidatorsRoot: `0x${'0'.repeat(64)}`,
    }),
  ];
  await seal(custodian, 'hub', file('hub-key', JSON.stringify(keyFile)), { replace: false });
  await seal(custodian, 'beacon', file('keystore.json', JSON.stringify(scryptKeystore)), {
    replace: false,
    [third ? 'passwordFile' : 'passwords']: file('password', vector.password),
  });
  const yaml = stringify({ version: 1, validators });
  await apply(custodian, file('validators.yaml', yaml), {
    yes: true,
    attest: 'These keys were made for a sample; there is no other copy.',
  });
  await gate(
    custodian,
    { [third ? 'subcommand' : 'verb']: 'add', validator: 'hub', node: 'birch' },
    { yes: true },
  );

  const table = { client: dynamo, table: cloud.deployment.table };
  const { SlackThreads } = await load('aws/slack-threads.ts');
  const slack = new SlackThreads({ table, randomHex });
  const [approval] = Object.keys(items).filter((pk) => pk.startsWith('approval#'));
  await slack.add(ended.name, {
    channel: 'C0123456789',
    ts: '1700000000.000100',
    approval: approval.slice('approval#'.length),
  });
  await slack.claim(ended.name, 'begun');
  const { RelayLog } = await load('aws/relay-log.ts');
  const id = '9d3e7f5a-0000-4000-8000-000000000001';
  const alert = later ? { id, key: validator, at: '2026-01-01T00:00:00.000Z', over: false } : id;
  await new RelayLog(table).note(alert, ['on-call']);
  const fenceTest = cloud.deployment.functions.find(
    ({ logicalId }) => logicalId === 'FenceTestFunction',
  );
  console.error(await cloud.lambda.invoke(fenceTest.name, { validator }));

  const sealedUnder = items['vault#drill'].dataKey.S;
  const opens = (master) => {
    const bytes = Buffer.from(sealedUnder, 'base64');
    const decipher = crypto
      .createDecipheriv('aes-256-gcm', master, bytes.subarray(0, 12))
      .setAAD(Buffer.from(canonicalJson({ validator })));
    decipher.setAuthTag(bytes.subarray(-16)).update(bytes.subarray(12, -16));
    try {
      decipher.final();
      return true;
    } catch {
      return false;
    }
  };
  const master = drawn.find(opens);
  const sampling = { world, custodian, master, out, file, nodes, vantages, third };
  const more = await later?.storeItems(sampling);
  const prepared = await third?.storeItems(sampling);
  await fourth?.storeItems(sampling);
  await fifth?.storeItems(sampling);
  await sixth?.storeItems(sampling);
  await look();
  keep('keys.json', {
    keyId: cloud.deployment.custodyKey,
    master: master.toString('base64'),
    ...(more && { otherStack: more.otherStack }),
    // As the guard gets them: a key file as it is, the seed of a CometBFT key, one secret a line.
    plain: Object.fromEntries(
      Object.entries({
        drill: chain.keyFile,
        hub: seed,
        beacon: `${vector.secret}\n`,
        ...more?.plain,
        ...prepared,
      }).map(([name, key]) => [name, Buffer.from(key).toString('base64')]),
    ),
  });
  keep(
    'items.json',
    Object.keys(items)
      .sort()
      .map((pk) => items[pk]),
  );

  /** Folders of guards: two of the failover, and of every other chain as its own classes write them. */
  const folders = Object.fromEntries(
    [amber, birch].map(({ name, sandbox }) => [
      `systemd-${name}`,
      filesIn(join(sandbox.root, 'var/lib/baton', validator)),
    ]),
  );
  const { StateFile } = await load('chains/watermark-file.ts', 'chains/state.ts');
  const { MemoryFile, WriterFile = MemoryFile } = await load(
    'guard/writer-file.ts',
    'guard/memory.ts',
  );
  const { keepTerm } = await load('guard/term-file.ts');
  const { RecordFile } = await load('chains/own-record.ts');
  const { Signer } = await load('chains/cometbft/privval/signer.ts');
  const { HistoryStore } = await load('chains/ethereum/signer/store.ts');
  const { KeymanagerDriver } = await load('chains/ethereum/driver-keymanager.ts');
  const chainFolders = [];
  const folderOf = (name, term, fill) => {
    const stateDir = join(dir, name);
    mkdirSync(stateDir);
    new WriterFile({ stateDir, place }).save({
      writer: 'a'.repeat(32),
      acked: 41,
      sent: 42,
    });
    if (term !== null) keepTerm(stateDir, term);
    fill(stateDir, new StateFile(join(stateDir, 'watermark.json')));
    chainFolders.push(name);
  };
  const floor = { kind: 'eip3076', slot: 64, source: 1, target: 2 };
  const precommit = {
    ...{
      kind: 'vote',
      type: 2,
      height: 5n,
      round: 1,
      timestamp: { seconds: 1_700_000_000n, nanos: 5 },
      address: new Uint8Array(20),
      index: 0,
    },
    blockId: {
      hash: new Uint8Array(32).fill(1),
      parts: { total: 1, hash: new Uint8Array(32).fill(2) },
    },
    extension: new Uint8Array(0),
  };
  const signs = (_stateDir, state) => {
    const signer = new Signer({ chainId: 'hub', state, isOpen: () => true });
    signer.load(Buffer.from(seed), { kind: 'consensus', height: 3, round: 0, step: 3 });
    const signed = signer.sign(precommit, 'hub');
    if (!signed.ok) throw new Error(signed.reason);
  };
  const votes = (stateDir, state) => {
    const store = new HistoryStore({
      file: join(stateDir, 'signed.jsonl'),
      chain: `0x${'0'.repeat(64)}`,
    });
    store.open({ keys: [vector.publicKey], floor, unknown: floor });
    const root = `0x${'3'.repeat(64)}`;
    store.advance(vector.publicKey, {
      block: { slot: 70, signingRoot: root },
      vote: { source: 2, target: 3, signingRoot: root },
    });
    store.close();
    state.save({ watermark: { ...floor, slot: 70, source: 2, target: 3 }, detail: null });
  };
  folderOf('cometbft', 2, signs);
  folderOf('cometbft-gate', null, signs);
  folderOf('ethereum', 2, votes);
  folderOf('ethereum-gate', null, votes);
  folderOf('ethereum-keymanager', 2, (stateDir, state) => {
    const keymanager = {
      url: 'http://127.0.0.1:1',
      tokenFile: null,
      restartProves: false,
      keystoreDirs: [dir],
      importMs: 1_000,
    };
    const config = { chain: { keymanager }, paths: { stateDir }, timing: { stopMs: 1_000 } };
    new KeymanagerDriver({ config, state, clock: systemClock }).prepare(floor);
  });
  folderOf('solana', 2, (stateDir) => new RecordFile(stateDir).save({ term: 2, exact: true }));
  folderOf('near', 2, () => undefined);
  folderOf('polkadot', 2, () => undefined);
  await later?.storeFiles({ dir, clock: systemClock });
  await fourth?.storeFiles({ dir });
  await fifth?.storeFiles({ dir, clock: systemClock });
  await sixth?.storeFiles({ dir, clock: systemClock });
  for (const name of chainFolders) folders[name] = filesIn(join(dir, name));
  keep('folders.json', folders);
  if (existsSync(join(amber.sandbox.root, 'etc/baton/drill.json'))) {
    const text = readFileSync(join(amber.sandbox.root, 'etc/baton/drill.json'), 'utf8');
    keep(
      'guard.json',
      JSON.parse(
        text
          .replaceAll(amber.sandbox.root, '')
          .replaceAll(process.execPath, '/usr/bin/node')
          .replaceAll(process.cwd(), '/opt/tick'),
      ),
    );
  }
} finally {
  dynamo.destroy();
  await world.close();
  rmSync(dir, { recursive: true, force: true });
}
