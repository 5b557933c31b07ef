import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { derivePublicKey } from '../node/guard-run.ts';
import type { MainProcess } from './systemd.ts';
import type { After } from '../../../../local/systemd/host.ts';

/**
 * A validator of kind `systemd`. It reads key and watermark once at its start, so wiping the key
 * folder does not stop it. Its own record of the last slot survives a reboot.
 */

export interface SignerOptions {
  readonly keyDir: string;
  readonly after: After;
  /** How long it keeps signing after SIGTERM, or null if it ignores the signal. */
  readonly shutdownMs: number | null;
}

const killMs = 5;
const missingKeyExitMs = 100;

export class Signer implements MainProcess {
  readonly commandLine = '/usr/local/bin/validator';
  /** The public key of the key in its memory. */
  publicKey: string | null = null;
  lastSlot = 0;
  #watermark = 0;
  #onExit: (() => void) | null = null;
  readonly #options: SignerOptions;

  constructor(options: SignerOptions) {
    this.#options = options;
  }

  start(onExit: () => void): void {
    // A new function for each start, so that a timer of an earlier process cannot end this one.
    this.#onExit = () => {
      onExit();
    };
    const { keyDir } = this.#options;
    if (!existsSync(join(keyDir, 'key'))) {
      this.#exitAfter(missingKeyExitMs);
      return;
    }
    const watermark = readFileSync(join(keyDir, 'watermark.json'), 'utf8');
    this.#watermark = (JSON.parse(watermark) as { slot: number }).slot;
    this.publicKey = derivePublicKey(readFileSync(join(keyDir, 'key')));
  }

  signal(name: 'SIGTERM' | 'SIGKILL'): void {
    const lengthMs = name === 'SIGKILL' ? killMs : this.#options.shutdownMs;
    if (lengthMs !== null) this.#exitAfter(lengthMs);
  }

  #exitAfter(lengthMs: number): void {
    const onExit = this.#onExit;
    this.#options.after(lengthMs, () => {
      if (onExit === null || onExit !== this.#onExit) return;
      this.vanish();
      onExit();
    });
  }

  /** Ends without notifying its parent, as in a power cut. */
  vanish(): void {
    this.publicKey = null;
    this.#onExit = null;
  }

  /** @returns the public key that signed the slot, or null. */
  sign(slot: number): string | null {
    if (this.publicKey === null || slot <= Math.max(this.#watermark, this.lastSlot)) return null;
    this.lastSlot = slot;
    return this.publicKey;
  }
}
