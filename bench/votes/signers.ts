import { execFileSync, spawn } from 'node:child_process';
import { openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { toAddress } from '../../chains/cometbft/protocol/identity.ts';
import { cometbftVersion } from '../../local/testnet/binary.ts';
import { buildTmkms } from '../../test/support/chains/gaia-programs.ts';
import { buildGoPrograms } from '../../test/support/chains/go-programs.ts';
import { hubKey } from '../../test/support/core.ts';
import { chainId } from '../failover/guard-socket.ts';

/** The signers that a Cosmos operator would use instead. Each dials the socket in its own folder. */

export interface RunningSigner {
  readonly pid: number;
  readonly stop: () => Promise<void>;
}

export const getSocketPath = (folder: string): string => join(folder, 'privval.sock');

const keyFile = JSON.stringify({
  address: toAddress(hubKey.publicKey),
  pub_key: { type: 'tendermint/PubKeyEd25519', value: hubKey.publicKey },
  ...JSON.parse(hubKey.file),
});

const launch = (program: string, args: readonly string[], cwd: string): RunningSigner => {
  const log = openSync(join(cwd, 'signer.log'), 'a');
  const child = spawn(program, args, { cwd, stdio: ['ignore', log, log] });
  process.on('exit', () => child.kill('SIGKILL'));
  return { pid: Number(child.pid), stop: async () => void child.kill('SIGKILL') };
};

export const startTmkms = async (folder: string): Promise<RunningSigner> => {
  const program = await buildTmkms(console.error);
  writeFileSync(join(folder, 'key.json'), keyFile);
  execFileSync(program, ['softsign', 'import', 'key.json', 'consensus.key'], { cwd: folder });
  const config = `
[[chain]]
id = "${chainId}"
key_format = { type = "cosmos-json" }
state_file = "${join(folder, 'state.json')}"

[[validator]]
chain_id = "${chainId}"
addr = "unix://${getSocketPath(folder)}"

[[providers.softsign]]
chain_ids = ["${chainId}"]
path = "consensus.key"
`;
  writeFileSync(join(folder, 'tmkms.toml'), config);
  return launch(program, ['start', '-c', 'tmkms.toml'], folder);
};

/** CometBFT's own program that serves priv_validator_key.json on a socket. */
export const startKeyFile = async (folder: string): Promise<RunningSigner> => {
  const bin = await buildGoPrograms(
    {
      name: 'priv-val-server',
      module: 'github.com/cometbft/cometbft',
      version: cometbftVersion,
      programs: ['cmd/priv_val_server'],
    },
    console.error,
  );
  writeFileSync(join(folder, 'key.json'), keyFile);
  writeFileSync(join(folder, 'state.json'), JSON.stringify({ height: '0', round: 0, step: 0 }));
  const args = [
    `-addr=unix://${getSocketPath(folder)}`,
    `-chain-id=${chainId}`,
    '-priv-key=key.json',
    '-priv-state=state.json',
  ];
  return launch(join(bin, 'priv_val_server'), args, folder);
};
