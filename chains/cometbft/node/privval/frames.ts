/** Splits a byte stream into frames: an unsigned varint length, then that many bytes. */

/** CometBFT's largest vote extension, plus the vote that contains it. */
export const maxFrameBytes = 1_048_576 + 4_096;
const maxLengthBytes = 4;

export class FrameReader {
  #buffer = Buffer.alloc(0);

  /**
   * Returns the frames that are now complete.
   * @throws Error if a length exceeds the limit, in which case the connection must close.
   */
  push(chunk: Uint8Array): Uint8Array[] {
    this.#buffer = Buffer.concat([this.#buffer, chunk]);
    const frames: Uint8Array[] = [];
    for (;;) {
      const prefix = this.#readLengthPrefix();
      if (prefix === null || this.#buffer.length < prefix.bytes + prefix.length) return frames;
      frames.push(this.#buffer.subarray(prefix.bytes, prefix.bytes + prefix.length));
      this.#buffer = this.#buffer.subarray(prefix.bytes + prefix.length);
    }
  }

  #readLengthPrefix(): { length: number; bytes: number } | null {
    let length = 0;
    for (let index = 0; index < maxLengthBytes; index += 1) {
      const byte = this.#buffer[index];
      if (byte === undefined) return null;
      length += (byte & 0x7f) * 2 ** (7 * index);
      if (length > maxFrameBytes) break;
      if (byte < 0x80) return { length, bytes: index + 1 };
    }
    throw new Error(`a frame of more than ${maxFrameBytes} bytes`);
  }
}
