import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { writeWatched } from '../file-events.ts';
import type { ClientFiles, Site } from '../network.ts';

/** The settings and keystores of an Ethereum validator client, laid out as Teku's. */

export class TekuHome implements ClientFiles {
  readonly commandLine: string;
  readonly importFolder: string;
  readonly #settingsFile: string;
  readonly #keyFolder: string;
  readonly #settings: Readonly<Record<'own' | 'guard', string>>;
  readonly #firstKeys: readonly string[];

  /** @param signerPort null in mode `keymanager`. */
  constructor({ home, hasOwnKey }: Site, firstKeys: readonly string[], signerPort: number | null) {
    this.#settingsFile = join(home, 'teku.yaml');
    this.#keyFolder = join(home, 'keys');
    this.#firstKeys = firstKeys;
    this.importFolder = join(home, 'validator/key-manager/local');
    this.commandLine = `/usr/local/bin/teku validator-client --data-path=${home} --config-file=${this.#settingsFile}`;
    this.#settings = {
      own: `validator-keys: "${this.#keyFolder}:${join(home, 'passwords')}"\n`,
      guard:
        signerPort === null
          ? 'validator-api-enabled: true\n'
          : `validators-external-signer-url: "http://127.0.0.1:${signerPort}"\nvalidators-external-signer-public-keys: external-signer\n`,
    };
    mkdirSync(this.#keyFolder, { recursive: true });
    this.writeSettings(hasOwnKey ? 'own' : 'guard');
    if (hasOwnKey) this.writeKeys();
  }

  #getKeystore(key: string): string {
    return join(this.#keyFolder, `${key}.json`);
  }

  writeKeys(): void {
    for (const key of this.#firstKeys) {
      const keystore = { version: 4, pubkey: key.slice(2), crypto: {} };
      writeFileSync(this.#getKeystore(key), JSON.stringify(keystore));
    }
  }

  writeSettings(signer: 'own' | 'guard'): void {
    writeWatched(this.#settingsFile, this.#settings[signer]);
  }

  /** Null if the settings leave the keys to the guard. */
  loadOwnKeys(): string[] | null {
    if (readFileSync(this.#settingsFile, 'utf8') !== this.#settings.own) return null;
    return this.#firstKeys.filter((key) => existsSync(this.#getKeystore(key)));
  }
}
