import { readFileSync } from 'node:fs';
import * as z from 'zod';
import { sha256Of } from '../../adapters/aws/install-bucket.ts';
import { BatonError } from '../../core/errors.ts';
import { parseWith } from '../../core/parse.ts';

/** How the chain's own client is to be upgraded. */

export interface ClientOptions {
  readonly clientPath?: string;
  readonly clientBinary?: string;
  readonly clientPackage?: string;
}

export interface WantedClient {
  /** The program on the nodes, which tells its version. */
  readonly path: string;
  readonly binary?: Buffer;
  readonly package?: string;
  /**
   * A node notes it once the client is installed and restarted. Absent when versions are only
   * compared.
   */
  readonly mark?: string;
}

const path = z
  .string()
  .regex(/^\/[\w./@+-]{1,300}$/, 'expected the absolute path of the client’s program on the nodes');
/** With its version, so that every node gets the same one. */
const pinned = z.string().regex(/^\w[\w.+-]{0,99}=\w[\w.+:~-]{0,99}$/, 'expected NAME=VERSION');

/** @throws BatonError InputInvalid. */
export const wantedClient = ({
  clientPath,
  clientBinary,
  clientPackage,
}: ClientOptions): WantedClient | undefined => {
  if ((clientPath ?? clientBinary ?? clientPackage) === undefined) return undefined;
  const wrong = { code: 'InputInvalid', fix: 'baton upgrade --help' } as const;
  const client = { path: parseWith(path, clientPath ?? '', { ...wrong, what: '--client-path' }) };
  if (clientPackage !== undefined) {
    return {
      ...client,
      package: parseWith(pinned, clientPackage, { ...wrong, what: '--client-package' }),
      mark: sha256Of(clientPackage),
    };
  }
  if (clientBinary === undefined) return client;
  try {
    const binary = readFileSync(clientBinary);
    return { ...client, binary, mark: sha256Of(binary) };
  } catch (cause) {
    throw new BatonError('InputInvalid', `cannot read ${clientBinary}`, {
      cause,
      field: '--client-binary',
      fix: 'Give the new program as a file on this machine.',
    });
  }
};
