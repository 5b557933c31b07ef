import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { publicKey, seed } from '../../enrolment.ts';
import { derivePublicKey } from '../../node/guard-run.ts';
import type { Ending } from '../client-process.ts';
import { listening, writeWatched } from '../file-events.ts';
import type { ClientFiles, Site } from '../network.ts';

/** A CometBFT node's home folder. At each start, config.toml decides who signs for the node. */

const throwawaySeed = Buffer.alloc(32, 0xee);
const throwawayKey = derivePublicKey(throwawaySeed);

const toKeyFile = (secret: Buffer, value: string): string =>
  JSON.stringify({
    pub_key: { type: 'tendermint/PubKeyEd25519', value },
    priv_key: {
      type: 'tendermint/PrivKeyEd25519',
      value: Buffer.concat([secret, Buffer.from(value, 'base64')]).toString('base64'),
    },
  });

export class CometbftHome implements ClientFiles {
  /** What the last start has loaded. A node that finds no key file creates a throwaway key. */
  signer: 'guard' | 'own' | 'throwaway' = 'guard';
  readonly #paths: Readonly<Record<'config' | 'key' | 'state' | 'socket', string>>;
  #signedHeight = 0;

  constructor({ home, hasOwnKey }: Site) {
    this.#paths = {
      config: join(home, 'config/config.toml'),
      key: join(home, 'config/priv_validator_key.json'),
      state: join(home, 'data/priv_validator_state.json'),
      socket: join(home, 'privval.sock'),
    };
    for (const name of ['config', 'data']) mkdirSync(join(home, name), { recursive: true });
    writeFileSync(this.#paths.state, JSON.stringify({ height: '0', round: 0, step: 0 }));
    this.writeSettings(hasOwnKey ? 'own' : 'guard');
    if (hasOwnKey) this.writeKeys();
  }

  get socket(): string {
    return `unix://${this.#paths.socket}`;
  }

  /** As `/status` shows it. */
  get validatorInfo(): object {
    return this.signer === 'throwaway'
      ? { pub_key: { value: throwawayKey }, voting_power: '0' }
      : { pub_key: { value: publicKey }, voting_power: '10' };
  }

  writeKeys(): void {
    writeWatched(this.#paths.key, toKeyFile(seed, publicKey));
  }

  writeSettings(signer: 'own' | 'guard'): void {
    const address = signer === 'guard' ? this.socket : '';
    writeWatched(this.#paths.config, `priv_validator_laddr = "${address}"\n`);
  }

  load(): void {
    const { config, key, socket } = this.#paths;
    if (!existsSync(key)) writeFileSync(key, toKeyFile(throwawaySeed, throwawayKey));
    if (readFileSync(config, 'utf8').includes(this.socket)) {
      this.signer = 'guard';
      writeFileSync(socket, listening);
    } else {
      this.signer = readFileSync(key, 'utf8').includes(publicKey) ? 'own' : 'throwaway';
      rmSync(socket, { force: true });
    }
  }

  /** A node that is killed leaves its socket behind. */
  unload(ending: Ending): void {
    if (ending === 'crash' && this.signer === 'guard') writeFileSync(this.#paths.socket, '');
    else rmSync(this.#paths.socket, { force: true });
  }

  /** Its sign state knows nothing of what a guard or another node has signed. */
  sign(height: number): boolean {
    if (height <= this.#signedHeight) return false;
    this.#signedHeight = height;
    writeFileSync(this.#paths.state, JSON.stringify({ height: String(height), round: 0, step: 3 }));
    return true;
  }
}
