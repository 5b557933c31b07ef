import type { DiscoveredClient, DiscoveryQuery } from '../../../core/guard/discovery.ts';
import type { Invocation } from './launch.ts';
import type { FileContent } from './layout.ts';

/** How `baton protect` recognizes a chain's client on a machine that has no guard yet. */

export interface DiscoveryContext {
  readonly chain: DiscoveryQuery;
  /** False if something unread may add options, so that neither a default nor a file counts. */
  readonly isComplete: boolean;
  /** The programs of all units whose options are complete. */
  readonly neighbours: readonly Invocation[];
}

/** Where the client loads its keys from. */
export interface LoadedKeys {
  readonly places: readonly string[];
  /** The public keys in a file there. Null for a key file that does not show them. */
  read(file: FileContent): readonly string[] | Promise<readonly string[] | null>;
}

/**
 * @returns null unless the program is a client of this chain.
 * @throws Error if its files cannot be read.
 */
export type DiscoverClient = (
  invocation: Invocation,
  context: DiscoveryContext,
) => (DiscoveredClient & { readonly keys?: LoadedKeys }) | null;
