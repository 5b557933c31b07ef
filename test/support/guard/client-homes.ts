import { sign } from 'node:crypto';
import { join } from 'node:path';
import { toPrivateKey } from '../../../adapters/os/ed25519.ts';
import type { ClientName } from '../../../chains/ethereum/node/clients/client.ts';
import { votesFile } from '../../../chains/solana/node/saved-votes.ts';
import {
  clientNames,
  testKeys,
  writeClientFolders,
  writeFile,
} from '../chains/ethereum-layouts.ts';
import { hubKey, makeKeyFromSeed } from '../core.ts';
import { toAddress, toNearFile, toSolanaFile } from '../key-holder.ts';
import { createFakeMachine } from './fake-machine.ts';

/** Each client's data folder, as a standby has it, or after it has signed with some key. */

export type Owner = 'validator' | 'stranger' | 'nobody';

export interface ClientHome {
  /** For `nobody`, the client is ready for its guard. */
  readonly command: string;
  /** Empty for `nobody`. */
  readonly keyFile: string;
}

export interface ClientKind {
  /** For a fake machine in `dir`, whose client uses `dir/client`. */
  readonly chain: (dir: string) => object;
  readonly write: (dir: string, folder: string, owner: Owner) => Promise<ClientHome>;
}

const rpc = 'http://127.0.0.1:1';
const hash = `0x${'ab'.repeat(32)}`;
const keys = {
  validator: hubKey,
  stranger: makeKeyFromSeed(Buffer.alloc(32, 2)),
  nobody: makeKeyFromSeed(Buffer.alloc(32, 1)),
};

const [ours, theirs] = testKeys;
const url = 'http://127.0.0.1:7450';
const externalSigner = `--validators-external-signer-url=${url} --validators-external-signer-public-keys=${ours.publicKey}`;
const ethereumFlags = {
  Lighthouse: { signer: '--init-slashing-protection', keymanager: '--http' },
  Prysm: { signer: externalSigner, keymanager: '--rpc' },
  Teku: { signer: externalSigner, keymanager: '--validator-api-enabled' },
  Nimbus: { signer: `--web3-signer-url=${url}`, keymanager: '--keymanager' },
  Lodestar: {
    signer: `--externalSigner.url=${url} --externalSigner.fetch`,
    keymanager: '--keymanager',
  },
};
const importFolders = {
  Lighthouse: 'validators',
  Prysm: 'wallet/direct/accounts',
  Teku: 'validator/key-manager/local',
  Nimbus: 'validators',
  Lodestar: 'keystores',
};

export const ethereumClient = (name: ClientName, mode: 'signer' | 'keymanager'): ClientKind => ({
  chain: (dir) => {
    const keystoreDirs = [join(dir, 'client', importFolders[name])];
    const keymanager = { url: rpc, tokenFile: null, restartProves: true, keystoreDirs };
    return {
      kind: 'ethereum',
      mode,
      beacon: rpc,
      genesisValidatorsRoot: hash,
      publicKeys: [ours.publicKey],
      ...(mode === 'signer' ? { signerPort: 7_450 } : { keymanager }),
    };
  },
  write: async (dir, folder, owner) => {
    const held = { validator: [ours], stranger: [theirs], nobody: [] }[owner];
    const { args, keyFiles } = await writeClientFolders(name, join(dir, folder), held);
    if (owner !== 'nobody') return { command: args.join(' '), keyFile: keyFiles[0] ?? '' };
    if (name === 'Lighthouse' && mode === 'signer') {
      const entry = { enabled: true, voting_public_key: ours.publicKey, type: 'web3signer', url };
      writeFile(join(dir, folder, 'validators/validator_definitions.yml'), JSON.stringify([entry]));
    }
    return { command: [...args, ethereumFlags[name][mode]].join(' '), keyFile: '' };
  },
});

export const cometbftClient: ClientKind = {
  chain: (dir) => ({
    kind: 'cometbft',
    chainId: 'hub',
    publicKey: hubKey.publicKey,
    socket: `unix://${dir}/s.sock`,
    rpc,
  }),
  write: async (dir, folder, owner) => {
    const home = join(dir, folder);
    const vote = Buffer.from('a vote');
    const signature = sign(null, vote, toPrivateKey(keys[owner].seed)).toString('base64');
    const state =
      owner === 'nobody'
        ? { height: '0', round: 0, step: 0 }
        : { height: '50', round: 0, step: 3, signature, signbytes: vote.toString('hex') };
    const address = owner === 'nobody' ? `unix://${dir}/s.sock` : '';
    writeFile(`${home}/config/config.toml`, `priv_validator_laddr = "${address}"\n`);
    writeFile(`${home}/data/priv_validator_state.json`, JSON.stringify(state));
    const keyFile = writeFile(`${home}/config/priv_validator_key.json`, keys[owner].file);
    return { command: `gaiad start --home ${home}`, keyFile: owner === 'nobody' ? '' : keyFile };
  },
};

const solanaClient: ClientKind = {
  chain: (dir) => ({
    kind: 'solana',
    client: 'agave',
    command: ['agave-validator'],
    ledger: `${dir}/client/ledger`,
    rpc,
    identity: toAddress(hubKey),
    spareIdentity: toAddress(keys.nobody),
    spareKeypair: `${dir}/spare.json`,
  }),
  write: async (dir, folder, owner) => {
    const ledger = join(dir, folder, 'ledger');
    const command = `agave-validator --ledger ${ledger} --vote-account ${'1'.repeat(32)} --identity`;
    const spare = writeFile(`${dir}/spare.json`, toSolanaFile(keys.nobody));
    writeFile(votesFile(ledger, toAddress(keys[owner]), 'tower'), 'placeholder');
    if (owner === 'nobody') return { command: `${command} ${spare}`, keyFile: '' };
    const keyFile = writeFile(join(dir, folder, 'identity.json'), toSolanaFile(keys[owner]));
    return { command: `${command} ${keyFile}`, keyFile };
  },
};

const nearClient: ClientKind = {
  chain: (dir) => ({
    kind: 'near',
    accountId: 'pool.near',
    publicKey: `ed25519:${toAddress(hubKey)}`,
    home: `${dir}/client`,
    rpc,
  }),
  write: async (dir, folder, owner) => {
    const home = join(dir, folder);
    const file = join(owner === 'nobody' ? `${dir}/keys` : home, 'validator_key.json');
    writeFile(`${home}/config.json`, JSON.stringify({ validator_key_file: file }));
    writeFile(`${home}/node_key.json`, toNearFile(keys.nobody));
    writeFile(`${home}/data/000007.sst`, 'placeholder');
    const keyFile = owner === 'nobody' ? '' : writeFile(file, toNearFile(keys[owner]));
    return { command: `neard --home ${home} run`, keyFile };
  },
};

const polkadotClient: ClientKind = {
  chain: () => ({
    kind: 'polkadot',
    mode: 'insert-key',
    stash: hash,
    babeKey: hash,
    sessionKeys: hash + 'cd'.repeat(32),
    rpc,
  }),
  write: async (dir, folder, owner) => {
    const base = join(dir, folder);
    const command = `polkadot --validator --base-path ${base}`;
    writeFile(`${base}/chains/polkadot/db/full/000007.sst`, 'placeholder');
    if (owner === 'nobody')
      return { command: `${command} --keystore-path ${dir}/keys`, keyFile: '' };
    const name = `62616265${(owner === 'validator' ? 'ab' : 'ef').repeat(32)}`;
    return { command, keyFile: writeFile(`${base}/chains/polkadot/keystore/${name}`, '"secret"') };
  },
};

export const clientKinds: readonly (readonly [string, ClientKind])[] = [
  ['CometBFT', cometbftClient],
  ['Solana', solanaClient],
  ['NEAR', nearClient],
  ['Polkadot', polkadotClient],
  ...clientNames.flatMap((name) =>
    (['signer', 'keymanager'] as const).map(
      (mode) => [`${name}, mode ${mode}`, ethereumClient(name, mode)] as const,
    ),
  ),
];

/** A stopped client that is not handed over. */
export const createClientNode = async (kind: ClientKind, owner: Owner) => {
  const node = createFakeMachine(kind.chain);
  const home = await kind.write(node.dir, 'client', owner);
  node.setCommand(home.command);
  return { ...node, ...home, stateDir: node.config.paths.stateDir };
};
