import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { editToml, Testnet } from '../../../local/testnet/testnet.ts';

/** The test chain with gaiad as every node. CometBFT only generates the keys and config.toml. */

const run = promisify(execFile);
const validators = 4;

export class GaiaNet extends Testnet {
  readonly #gaiad: string;
  readonly #genesisHome: string;

  constructor(options: ConstructorParameters<typeof Testnet>[0] & { readonly gaiad: string }) {
    super(options);
    this.#gaiad = options.gaiad;
    this.#genesisHome = join(options.dir, 'genesis');
  }

  override getArgv(node: number): string[] {
    return [this.#gaiad, ...super.getArgv(node).slice(1)];
  }

  override async prepare(options: Parameters<Testnet['prepare']>[0]): Promise<void> {
    await super.prepare(options);
    await this.#run('init', 'genesis', `--chain-id=${this.chainId}`);
    for (let node = 0; node < validators; node += 1) await this.#addValidator(node);
    await this.#run('genesis', 'collect-gentxs');
    const read = (file: string): string =>
      readFileSync(join(this.#genesisHome, 'config', file), 'utf8');
    const app = editToml(read('app.toml'), [
      ['', 'minimum-gas-prices', '"0stake"'],
      ['grpc', 'enable', 'false'],
    ]);
    // The Hub's window. With the default of 100 blocks, slow hand-overs would end in jail.
    const genesis = read('genesis.json').replace(/(?<="signed_blocks_window": ?")\d+/, '10000');
    for (const { dir } of this.homes) {
      writeFileSync(join(dir, 'config/genesis.json'), genesis);
      writeFileSync(join(dir, 'config/app.toml'), app);
    }
  }

  /** The validator under test has the moniker `hub-1`. */
  async #addValidator(node: number): Promise<void> {
    const name = `hub-${node + 1}`;
    const keyFile = join(this.homes[node]?.dir ?? '', 'config/priv_validator_key.json');
    const key = (JSON.parse(readFileSync(keyFile, 'utf8')) as { pub_key: { value: string } })
      .pub_key.value;
    const keyring = '--keyring-backend=test';
    await this.#run('keys', 'add', name, keyring);
    await this.#run('genesis', 'add-genesis-account', name, '2000000000stake', keyring);
    await this.#run(
      ...['genesis', 'gentx', name, '1000000000stake', keyring, `--chain-id=${this.chainId}`],
      // The id only names the transaction's file.
      ...[`--moniker=${name}`, '--ip=127.0.0.1', `--node-id=${String(node).repeat(40)}`],
      `--pubkey=${JSON.stringify({ '@type': '/cosmos.crypto.ed25519.PubKey', key })}`,
    );
  }

  async #run(...args: string[]): Promise<void> {
    await run(this.#gaiad, [...args, '--home', this.#genesisHome]);
  }
}
