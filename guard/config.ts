import { readFileSync, statSync } from 'node:fs';
import * as z from 'zod';
import { registry } from '../chains/registry.ts';
import { requireVisible } from '../core/config/normalize.ts';
import { checkTiming } from '../core/config/check-timing.ts';
import type { ChainConfig } from '../core/config/config.ts';
import { regionName } from '../core/config/site.ts';
import { BatonError } from '../core/errors.ts';
import { parseListenAddress, type ListenAddress } from '../core/listen-address.ts';
import { parseWith } from '../core/parse.ts';
import { nodeId, validatorId } from '../core/safety/ids.ts';
import { timing } from '../core/safety/timing.ts';
import { decodeText } from '../adapters/os/text-file.ts';
import { launches } from '../adapters/os/workload.ts';
import { checkPeers, peers } from './peers/config.ts';

/**
 * The guard's configuration file, `/etc/baton/<validator>.json`. The installer writes it, and the
 * guard reads it once at start.
 */

const absolutePath = z.string().startsWith('/').max(300);

const [first, ...others] = Object.values(registry).map(({ node }) => node);
if (first === undefined) throw new Error('no chain is known');
/** Each chain's folder defines what its driver needs on a node. */
const chain: z.ZodType<ChainConfig> = z.discriminatedUnion('kind', [first, ...others]);

export const guardConfig = z.strictObject({
  validator: validatorId,
  node: nodeId,
  /** The Region of the table and the key. Defaults to AWS_REGION. */
  region: regionName.optional(),
  /**
   * The node's role in the stack's account, which the guard assumes. Without it, the guard uses the
   * machine's own role.
   */
  role: z
    .string()
    .regex(/^arn:aws[a-z-]*:iam::\d{12}:role\/[\w+=,.@-]{1,64}$/, 'expected the ARN of a role')
    .optional(),
  table: z.string().min(3).max(255),
  keyId: z.string().min(1),
  chain,
  /** Must match validators.yaml: a guard with the other custody would sign nothing. */
  custody: z.enum(['release', 'gate']).prefault('release'),
  /** The validator's own systemd unit. */
  unit: z.string().regex(/^[A-Za-z0-9@._-]{1,100}\.service$/),
  /** What the unit launches, if that cannot be inferred from its commands. */
  launches: launches.optional(),
  paths: z.strictObject({ keyDir: absolutePath, stateDir: absolutePath }),
  timing: timing.prefault({}),
  onControlPlaneLoss: z.enum(['stop', 'hold', 'ask']).prefault('stop'),
  /** Only for policy `ask`. */
  peers: peers.optional(),
  /** `[HOST:]PORT` for `/holder` and `/metrics`. Without it, the guard serves neither. */
  listen: z.union([z.string(), z.number()]).optional(),
  build: z.string().min(1).max(80),
});
export type GuardConfig = z.infer<typeof guardConfig>;

/**
 * If the guard is the signer, the key never leaves it, so no proof depends on what the unit
 * launches.
 */
export const isGuardSigner = ({ chain }: Pick<GuardConfig, 'chain'>): boolean =>
  registry[chain.kind]?.guardSigns(chain) === true;

const othersMayWrite = 0o022;

const refuse = (file: string, message: string, cause?: unknown): BatonError =>
  new BatonError('GuardRefused', message, {
    cause,
    fix: `Install the guard again: guard/install.sh --validator … (it writes ${file})`,
  });

const checkCustody = ({ custody, chain, onControlPlaneLoss }: GuardConfig, file: string): void => {
  if (custody === 'release') return;
  if (registry[chain.kind]?.arbiter?.(chain) !== true) {
    throw refuse(file, `custody gate: there is no signer for ${chain.kind} that asks the arbiter`);
  }
  if (onControlPlaneLoss !== 'stop') {
    throw refuse(
      file,
      `custody gate signs nothing without the arbiter: onControlPlaneLoss is ${onControlPlaneLoss}, expected stop`,
    );
  }
};

/** The guard's unit may not bind a lower one. */
const minPort = 1_024;

/** @throws BatonError ConfigInvalid. */
export const getListenAddress = ({ listen, chain, peers }: GuardConfig): ListenAddress | null => {
  if (listen === undefined) return null;
  const address = parseListenAddress(String(listen), 'listen', 'ConfigInvalid');
  const { port } = address;
  const invalid = (reason: string): BatonError =>
    new BatonError('ConfigInvalid', `listen is ${JSON.stringify(listen)}: ${reason}`, {
      field: 'listen',
      fix: 'Choose a free port, such as 9751.',
    });
  if (port < minPort) throw invalid(`expected a port from ${minPort}`);
  // The listener starts first, and would take the port from the signer, the node or the peers.
  if (new RegExp(`(?:Port"|[\\w\\]]):${port}\\b`).test(JSON.stringify([chain, peers?.listen]))) {
    throw invalid(`chain or peers already uses port ${port}`);
  }
  return address;
};

/** @throws BatonError GuardRefused, ConfigInvalid or TimingUnsafe. */
export const parseGuardConfig = (text: string, file: string): GuardConfig => {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    throw refuse(file, `${file} is not JSON`, cause);
  }
  const config = parseWith(guardConfig, value, { what: file, code: 'ConfigInvalid' });
  for (const [field, text] of Object.entries({
    table: config.table,
    keyId: config.keyId,
    'chain.chainId': config.chain['chainId'],
  })) {
    if (typeof text === 'string') requireVisible(text, field);
  }
  checkTiming(config.timing);
  checkPeers(config);
  checkCustody(config, file);
  getListenAddress(config);
  return config;
};

/** @throws BatonError GuardRefused, ConfigInvalid or TimingUnsafe: the guard does not start. */
export const loadGuardConfig = (file: string): GuardConfig => {
  let text: string;
  try {
    if ((statSync(file).mode & othersMayWrite) !== 0) {
      throw refuse(file, `${file} is writable by users other than its owner`);
    }
    text = decodeText(readFileSync(file));
  } catch (cause) {
    throw cause instanceof BatonError ? cause : refuse(file, `${file} cannot be read`, cause);
  }
  return parseGuardConfig(text, file);
};
