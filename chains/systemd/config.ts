import * as z from 'zod';
import type { ChainConfig } from '../../core/config/config.ts';

const path = z.string().startsWith('/').max(300);

/**
 * `chain` in validators.yaml, for any daemon. Progress and head are numbers in JSON documents,
 * located by JSON pointer (RFC 6901).
 */
export const config = z.strictObject({
  kind: z.literal('systemd'),
  progressPath: path.describe(
    'URL path, on each vantage, of the JSON document with the last duty of the daemon',
  ),
  progressPointer: path.describe('JSON pointer to that number'),
  // If the head stalls too, the failure is not this validator's.
  headPath: path.describe('URL path of the JSON document with the head of the chain'),
  headPointer: path.describe('JSON pointer to that number'),
});
export type SystemdConfig = z.infer<typeof config>;

const argv = z.array(z.string().min(1).max(500)).min(1).max(30);

/** `chain` in the guard's configuration. */
export const node = z.strictObject({
  kind: z.literal('systemd'),
  /** Prints {"synced": boolean, "height": number}. Runs on both holder and standby. */
  healthCommand: argv,
  /** Exits 0 while the daemon is ready to sign. */
  readinessCommand: argv,
  /** Prints the last duty's number after the stop, or null if the daemon does not know it. */
  watermarkCommand: argv.nullable(),
  /**
   * Must exit 0 before activation, for example once a shared state store is fenced or a channel
   * state is complete.
   */
  stateCheckCommand: argv.nullable(),
  /**
   * How long the daemon stays down, in milliseconds, after it crashes or its guard restarts within
   * a term. By then, earlier duties must be too old to be signed again. Use 0 only if the daemon
   * saves each signature to disk before releasing it.
   */
  restMs: z.number().int().min(0).max(86_400_000).prefault(0),
});
export type SystemdNode = z.infer<typeof node>;

export const parseConfig = (chain: ChainConfig): SystemdConfig => config.parse(chain);
export const parseNode = (chain: ChainConfig): SystemdNode => node.parse(chain);
