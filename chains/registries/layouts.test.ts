import { once } from 'node:events';
import { existsSync, readFileSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test } from 'vitest';
import { makeKeyFromSeed } from '../../test/support/core.ts';
import { makeGuardConfig } from '../../test/support/guard/guard-harness.ts';
import { createLaunchSite, type Files } from '../../test/support/guard/launch-host.ts';
import { makeInvocation } from '../../test/support/guard/launch.ts';
import { base58 } from '../shared/keys/base58.ts';
import type { InspectLayout } from '../interface/node/layout.ts';
import { inspectLayout as near } from '../near/node/layout.ts';
import { inspectLayout as polkadot } from '../polkadot/node/layout.ts';
import { inspectLayout as solana } from '../solana/node/layout.ts';

/** From a unit and its start script to the keys that the client would sign with. */

interface Case {
  /** The start script. */
  readonly start?: string;
  readonly unit?: string;
  readonly running?: string;
  readonly files?: Files;
  readonly links?: Files;
  readonly chain?: object;
  readonly stage?: 'protected';
  readonly home?: string;
  /** What the client's RPC replies. */
  readonly reply?: object;
  /** The keys with which the node signs on its own, and the other ones that move. */
  readonly own?: readonly string[];
  readonly unused?: readonly string[];
  readonly signs?: boolean;
  readonly unknown?: string;
  /** The setting that each fix names. */
  readonly fixes?: readonly string[];
}

const serve = async (reply: object): Promise<string> => {
  const server = createServer((request, response) => {
    void text(request).then((body) =>
      response.end(JSON.stringify({ ...JSON.parse(body || '{}'), ...reply })),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
};

const testLayout = (inspect: InspectLayout, base: Case, cases: Record<string, Case>): void =>
  test.each(Object.entries(cases))('%s', async (_, row) => {
    const site = createLaunchSite();
    const files = { ...base.files, ...row.files };
    site.writeUnit(row.unit ?? 'ExecStart=/T/start.sh');
    site.write({ ...files, 'start.sh': `#!/bin/bash\n${row.start ?? base.start}\n` });
    for (const [name, target] of Object.entries(row.links ?? {}))
      symlinkSync(target, `${site.dir}/${name}`);
    const chain = { ...base.chain, ...row.chain, rpc: await serve(row.reply ?? {}) };
    const running = row.running === undefined ? [] : [makeInvocation(site.expand(row.running))];
    const layout = await inspect({
      config: {
        ...makeGuardConfig(),
        chain: JSON.parse(site.expand(JSON.stringify(chain))) as { kind: string },
        paths: { keyDir: `${site.dir}/run`, stateDir: `${site.dir}/state` },
      },
      launch: { ...(await site.read()), running },
      home: row.home && site.expand(row.home),
      stage: row.stage ?? 'unbound',
      signal: new AbortController().signal,
    });
    const listKeys = (places: readonly string[]): string[] =>
      Object.keys({ ...files, ...row.links }).filter((name) => {
        const path = `${site.dir}/${name}`;
        const isListed = places.some(
          (place) => `${path}/`.startsWith(`${place}/`) && !layout.guardPlaces?.includes(place),
        );
        return (
          isListed &&
          existsSync(path) &&
          layout.recognize({ path, text: readFileSync(path, 'utf8') }) === 'key'
        );
      });
    const containing = (text: string): unknown => expect.stringContaining(text);
    expect({
      own: listKeys([...layout.nextPlaces, ...layout.runningPlaces]),
      unused: listKeys(layout.unusedPlaces),
      signs: layout.ownSigner !== undefined,
      unknown: layout.unknown?.option,
      fixes: layout.obstacles.map(({ fix }) => fix),
    }).toEqual({
      own: row.own ?? [],
      unused: row.unused ?? [],
      signs: row.signs ?? false,
      unknown: row.unknown,
      fixes: (row.fixes ?? []).map(containing),
    });
  });

const makePair = (byte: number) => {
  const { seed, publicKey } = makeKeyFromSeed(Buffer.alloc(32, byte));
  const bytes = Buffer.from(publicKey, 'base64');
  return { address: base58(bytes), text: JSON.stringify([...seed, ...bytes]) };
};
const [staked, spare, voter] = [makePair(1), makePair(2), makePair(3)];

describe('Solana', () => {
  const agave = (identity: string): string =>
    `agave-validator --ledger /T/ledger --vote-account ${voter.address} --identity ${identity}`;
  const ready = agave('/T/spare.json');
  const own = ['staked.json'];
  const reply = { result: { identity: staked.address } };
  const firedancer = (identity: string, voters: string, ledger = ''): Case => ({
    chain: { client: 'firedancer', configFile: '/T/fd.toml' },
    start: 'fdctl configure init all --config ~/fd.toml\nexec fdctl run --config ~/fd.toml',
    files: {
      'fd.toml': `name = "staked"\nscratch_directory = "/T"\n[ledger]\n${ledger}\n[consensus]
        # identity_path = "/T/spare.json"
        identity_path = '/T/${identity}.json'\nvote_account_path = "${voter.address}"
        authorized_voter_paths = [\n${voters}\n]`,
    },
  });
  const base = {
    start: ready,
    chain: {
      ...{ kind: 'solana', client: 'agave', command: ['agave-validator'], ledger: '/T/ledger' },
      ...{ identity: staked.address, spareIdentity: spare.address, spareKeypair: '/T/spare.json' },
    },
    files: {
      'staked.json': staked.text,
      'spare.json': spare.text,
      'voter.json': voter.text,
      'ledger/genesis.bin': '',
    },
  };
  testLayout(solana, base, {
    'a standby beside a kept copy': {},
    'a protected holder': { running: ready, reply, stage: 'protected' },
    'the staked identity, set at run time': { running: ready, reply, own, signs: true },
    'edited but not restarted': { running: agave('/T/staked.json'), own },
    'a renamed binary': {
      start: 'cd; ./v -i staked.json --vote-account=x',
      own,
      fixes: ['--identity'],
    },
    'a link to the staked keypair': {
      start: agave('~/identity.json'),
      links: { 'identity.json': 'staked.json' },
      own: ['identity.json'],
      fixes: ['--identity'],
    },
    'linked folders': {
      start: `${agave('~/disk/spare.json')} --tower ~/disk/ledger`,
      links: { disk: '.' },
    },
    'a link that the script resets': {
      start: `ln -sf staked.json ~/identity.json\n${agave('~/identity.json')}`,
      links: { 'identity.json': 'spare.json' },
      own,
      fixes: ['start script'],
    },
    'set-identity after each start': {
      unit: `ExecStart=${ready}\nExecStartPost=agave-validator -l /T/ledger set-identity /T/staked.json`,
      own,
      fixes: ['start script'],
    },
    'the staked keypair as the voter': {
      start: `${ready} --authorized-voter ~/spare.json --authorized-voter=/T/staked.json`,
      own,
      fixes: ['--authorized-voter'],
    },
    'a separate voter': {
      start: `${ready} --authorized-voter ~/voter.json`,
      unused: ['voter.json'],
      fixes: ['--authorized-voter'],
    },
    'a vote account whose file is also the voter': {
      start: ready.replace(voter.address, '~/voter.json'),
      running: `${ready} --authorized-voter /T/voter.json`,
      unused: ['voter.json'],
      fixes: ['--vote-account'],
    },
    'a vote account whose file stays': { start: ready.replace(voter.address, '~/voter.json') },
    'no vote account, and another ledger': {
      start: 'agave-validator -i ~/spare.json',
      fixes: ['--vote-account', '--ledger'],
    },
    ...Object.fromEntries(
      [
        '--require-tower',
        '--no-voting',
        '--check-vote-account URL',
        '--tower /t',
        '--auth-keypair ~/staked.json',
      ].map((flag) => [flag, { start: `${ready} ${flag}`, fixes: flag.split(' ', 1) }]),
    ),
    'a wrong spare keypair': { files: { 'spare.json': voter.text }, fixes: ['spareKeypair'] },
    'an unknown address': { start: `${ready} --gossip-host $(ask)` },
    'unknown flags': { start: `${ready} --no-xdp $(ask)`, unknown: '--key-file' },
    'an unknown identity': { start: agave('$(ask)'), unknown: '--key-file', fixes: ['--identity'] },
    'no client': { start: 'python3 run.py', unknown: '--key-file', fixes: ['spare.json'] },
    'Firedancer as a standby': firedancer('spare', '"/T/voter.json"'),
    'Firedancer with its key': {
      ...firedancer('{name}', '', 'require_tower = true'),
      own,
      fixes: ['identity_path', 'authorized_voter_paths', 'require_tower'],
    },
    'Firedancer with the staked keypair as the voter': {
      ...firedancer('spare', '"/T/staked.json"'),
      own,
      fixes: ['authorized_voter_paths'],
    },
  });
});

describe('NEAR', () => {
  const publicKey = `ed25519:${staked.address}`;
  const key = JSON.stringify({ account_id: 'pool', public_key: publicKey, private_key: 's' });
  const naming = (file: string): Files => ({
    '.near/config.json': `{/*\n"validator_key_file": "old"\n*/ "validator_key_file": "${file}"}`,
  });
  const edited = naming('/T/run/validator_key.json');
  const usual = ['.near/validator_key.json'];
  const hasKey = { own: usual, fixes: ['validator_key_file'] };
  const running = 'neard --home /T/.near run';
  const reply = {
    chain_id: 'testnet',
    validator_public_key: publicKey,
    sync_info: { syncing: false, latest_block_height: 1 },
  };
  const base = {
    start: 'neard run',
    chain: { kind: 'near', accountId: 'pool', publicKey, home: '/T/.near' },
    files: { ...naming('validator_key.json'), '.near/validator_key.json': key },
  };
  testLayout(near, base, {
    'the default home': hasKey,
    'a renamed binary': { start: 'HOME=/ node-2.6 --home=/T/.near run', ...hasKey },
    'a linked home': { chain: { home: '/T/disk' }, links: { disk: '.near' }, ...hasKey },
    "another home than the guard's": {
      start: 'NEAR_HOME=~/.near HOME=/ neard run',
      chain: { home: '/T/other' },
      own: usual,
      fixes: ['chain.home', 'validator_key_file'],
    },
    'another key file': {
      ...hasKey,
      files: { ...naming('../k'), k: key },
      own: ['k'],
      unused: usual,
    },
    'edited but not restarted': { files: edited, running, own: usual },
    'edited, and running with another file': {
      files: { ...edited, '.near/validator_key.json': '', '.near/pool.json': key },
      running,
      reply,
      signs: true,
      own: ['.near/pool.json'],
    },
    'a protected holder beside a kept copy': {
      stage: 'protected',
      files: { ...edited, 'run/validator_key.json': key },
      running,
      reply,
      unused: usual,
    },
    "a script that fills the guard's folder": {
      start: 'cp ~/k /T/run/validator_key.json; neard run',
      files: { ...edited, k: key },
      own: ['k'],
      unused: usual,
      fixes: ['start script'],
    },
    'an unknown home': { start: 'neard --home $(ask) run', unknown: '--home', ...hasKey },
    'variables that cannot be read': { start: '. /none; neard run', unknown: '--home', ...hasKey },
    'a named home': { start: 'neard --home $(ask) run', home: '/T/.near', ...hasKey },
    'a wrongly named home': {
      start: 'python3 run.py',
      home: '/T/x',
      unknown: '--home',
      fixes: ['chain.home', 'validator_key_file'],
    },
  });
});

describe('Polkadot', () => {
  const hash = `0x${'ab'.repeat(32)}`;
  const name = `62616265${hash.slice(2)}`;
  const inBase = `base/chains/ksmcc3/keystore/${name}`;
  const inHome = `.local/share/relay/chains/polkadot/keystore/${name}`;
  const plain = 'polkadot --validator -d /T/base';
  const ready = `${plain} --keystore-path /T/run`;
  const fixes = ['--keystore-path'];
  const unused = [inBase];
  const distinct = { mode: 'distinct-keys' };
  const retired = inBase.replaceAll('abab', 'efef');
  const base = {
    start: plain,
    chain: {
      kind: 'polkadot',
      mode: 'insert-key',
      stash: hash,
      babeKey: hash,
      sessionKeys: hash + 'cd'.repeat(32),
    },
    files: Object.fromEntries(
      [inBase, inHome, retired, `keys/${name}`, `run/${name}`].map((file) => [file, '"secret"']),
    ),
  };
  testLayout(polkadot, base, {
    'a base path': { own: [inBase], fixes },
    'the default of a renamed binary': { start: 'relay --validator', own: [inHome], fixes },
    'a keystore path': {
      start: `${plain} --keystore-path ~/keys`,
      own: [`keys/${name}`],
      unused,
      fixes,
    },
    'a protected holder': { unit: `ExecStart=${ready}`, running: ready, unused },
    'edited but not restarted': { unit: `ExecStart=${ready}`, running: plain, own: [inBase] },
    'a script that passes the keystore on': {
      unit: 'ExecStart=/T/start.sh \\\n --keystore-path /T/run',
      start: `${plain} "$@"`,
      unused,
    },
    'a keystore that only the script names': { start: ready, unused },
    'a password': {
      start: `${ready} --password-filename p`,
      unused,
      fixes: ['--password-filename'],
    },
    'an external RPC': {
      start: `${ready} --unsafe-rpc-external`,
      unused,
      fixes: ['--rpc-methods'],
    },
    'an unknown base path': { start: 'relay --validator -d $(ask)', unknown: '--key-file', fixes },
    'a named base path': {
      start: 'relay --validator -d $(ask)',
      home: '/T/base',
      own: [inBase],
      fixes,
    },
    'distinct keys': { chain: distinct, start: `${plain} --password p` },
    "distinct keys in the guard's folder": { chain: distinct, start: ready, fixes },
    'distinct keys on a full node': {
      chain: distinct,
      start: 'polkadot --rpc-methods=Safe',
      fixes: ['--validator', '--rpc-methods'],
    },
  });
});
