import { createHash } from 'node:crypto';

/**
 * Identifies a set of keys regardless of order. The set that `baton seal` reads must equal the one
 * in validators.yaml.
 */
export const hashKeySet = (publicKeys: readonly string[]): string =>
  `sha256:${createHash('sha256')
    .update([...publicKeys].sort().join('\n'))
    .digest('hex')}`;
