import { readFileSync } from 'node:fs';
import * as z from 'zod';
import { sha256Hex } from '../../../adapters/aws/deployment/install-bucket.ts';
import { BatonError } from '../../../core/errors.ts';
import { parseWith } from '../../../core/parse.ts';

/** The options for upgrading the chain's own client. */

export interface ClientOptions {
  readonly clientPath?: string;
  readonly clientBinary?: string;
  readonly clientPackage?: string;
}

export interface ClientTarget {
  /** The client's executable on the nodes, which reports its version. */
  readonly path: string;
  readonly binary?: Buffer;
  readonly package?: string;
  /**
   * A node records this once the client is installed and restarted. Absent if versions are only
   * compared.
   */
  readonly checksum?: string;
}

const path = z
  .string()
  .regex(/^\/[\w./@+-]{1,300}$/, 'expected the absolute path of the client’s program on the nodes');
/** Includes the version, so that every node gets the same one. */
const pinnedPackage = z
  .string()
  .regex(/^\w[\w.+-]{0,99}=\w[\w.+:~-]{0,99}$/, 'expected NAME=VERSION');

/** @throws BatonError InputInvalid. */
export const parseClientTarget = ({
  clientPath,
  clientBinary,
  clientPackage,
}: ClientOptions): ClientTarget | undefined => {
  if ((clientPath ?? clientBinary ?? clientPackage) === undefined) return undefined;
  const onError = { code: 'InputInvalid', fix: 'baton upgrade --help' } as const;
  const client = { path: parseWith(path, clientPath ?? '', { ...onError, what: '--client-path' }) };
  if (clientPackage !== undefined) {
    return {
      ...client,
      package: parseWith(pinnedPackage, clientPackage, { ...onError, what: '--client-package' }),
      checksum: sha256Hex(clientPackage),
    };
  }
  if (clientBinary === undefined) return client;
  try {
    const binary = readFileSync(clientBinary);
    return { ...client, binary, checksum: sha256Hex(binary) };
  } catch (cause) {
    throw new BatonError('InputInvalid', `cannot read ${clientBinary}`, {
      cause,
      field: '--client-binary',
      fix: 'Give the new program as a file on this machine.',
    });
  }
};
