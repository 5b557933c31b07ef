import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { HealthMemory } from '../../../../core/health/reading.ts';
import { readNumber } from '../../../shared/observe/health-memory.ts';
import { recallText } from './check.ts';

const depth = 8;

const countBits = (bits: number): number => bits.toString(2).replaceAll('0', '').length;

/**
 * Which keys missed their attestation in the last eight epochs that were read: one byte for each key,
 * with the newest epoch in the lowest bit. Compressed, a thousand healthy keys take about 100 bytes.
 */
export class MissHistory {
  /** The newest epoch, or -1. */
  epoch: number;
  /** How many epochs it holds. */
  length: number;
  /** The epochs that much of the network missed. */
  #chainWide: number;
  readonly #keys: Uint8Array;

  constructor(memory: HealthMemory, keys: number) {
    this.epoch = readNumber(memory, 'epoch') ?? -1;
    this.length = readNumber(memory, 'epochs') ?? (this.epoch < 0 ? 0 : depth);
    this.#chainWide = readNumber(memory, 'chainWide') ?? 0;
    this.#keys = new Uint8Array(keys);
    const stored = recallText(memory, 'misses');
    if (stored === '') return;
    this.#keys.set(inflateRawSync(Buffer.from(stored, 'base64'), { maxOutputLength: keys }));
  }

  /** Adds a newer epoch, or corrects one that is there. @param missed the positions of keys. */
  record(epoch: number, missed: ReadonlySet<number>, isChainWide: boolean): void {
    const shift = epoch > this.epoch ? 1 : 0;
    this.length = Math.min(depth, this.length + shift);
    this.epoch = Math.max(epoch, this.epoch);
    if (this.epoch - epoch >= depth) return;
    this.length = Math.max(this.length, this.epoch - epoch + 1);
    const bit = 1 << (this.epoch - epoch);
    const update = (bits: number, isSet: boolean): number =>
      (((bits << shift) & ~bit) | (isSet ? bit : 0)) & 0xff;
    this.#chainWide = update(this.#chainWide, isChainWide);
    this.#keys.set(this.#keys.map((bits, position) => update(bits, missed.has(position))));
  }

  /** How many of the newest epochs the key missed. */
  countMisses(position: number, epochs = depth): number {
    return countBits((this.#keys[position] ?? 0) & (2 ** epochs - 1));
  }

  /** The same, without the epochs that much of the network missed. */
  countOwnMisses(position: number, epochs = depth): number {
    return countBits((this.#keys[position] ?? 0) & ~this.#chainWide & (2 ** epochs - 1));
  }

  toMemory(): HealthMemory {
    const misses = this.#keys.some(Boolean) ? deflateRawSync(this.#keys).toString('base64') : '';
    return { epoch: this.epoch, epochs: this.length, chainWide: this.#chainWide, misses };
  }
}
