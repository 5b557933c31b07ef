import { existsSync, openSync, readSync } from 'node:fs';
import { parseLine, type Line } from './evaluate.ts';

/**
 * The lines of all nodes, read from their disks, so that they survive power loss, freezing and
 * network cuts.
 */

const chunkBytes = 65_536;

interface Tail {
  readonly path: string;
  fd: number | null;
  rest: string;
}

export class LineRecord {
  readonly #tails: readonly Tail[];
  readonly #heights = new Set<number>();
  readonly lines: Line[] = [];

  /** @param paths one file per node. It need not exist yet. */
  constructor(paths: readonly string[]) {
    this.#tails = paths.map((path) => ({ path, fd: null, rest: '' }));
  }

  /** Reads the lines written since the last call. */
  read(): void {
    for (const tail of this.#tails) this.#readTail(tail);
  }

  #readTail(tail: Tail): void {
    if (tail.fd === null && !existsSync(tail.path)) return;
    tail.fd ??= openSync(tail.path, 'r');
    const buffer = Buffer.alloc(chunkBytes);
    for (let bytes = readSync(tail.fd, buffer); bytes > 0; bytes = readSync(tail.fd, buffer)) {
      const texts = (tail.rest + buffer.toString('utf8', 0, bytes)).split('\n');
      tail.rest = texts.pop() ?? '';
      for (const line of texts.flatMap((text) => parseLine(text) ?? [])) {
        this.lines.push(line);
        this.#heights.add(line.height);
      }
    }
  }

  has(height: number): boolean {
    return this.#heights.has(height);
  }

  /** How many lines this node has written since `atMs`. */
  since(node: string, atMs: number): number {
    this.read();
    return this.lines.filter((line) => line.node === node && line.atMs >= atMs).length;
  }
}
