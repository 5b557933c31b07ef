import type { Driver, DriverOptions } from '../../interface/node/driver.ts';
import { buildNodeDeps } from '../../shared/node/node.ts';
import { parseNode } from '../config.ts';
import { DistinctKeysDriver } from './driver-distinct-keys.ts';
import { InsertKeyDriver } from './driver-insert-key.ts';
import type { PolkadotOptions } from './node-status.ts';

export const createPolkadotDriver = (options: PolkadotOptions): Driver =>
  options.chain.mode === 'insert-key'
    ? new InsertKeyDriver(options)
    : new DistinctKeysDriver(options);

export const createDriver = (options: DriverOptions): Driver =>
  createPolkadotDriver({ ...buildNodeDeps(options), chain: parseNode(options.config.chain) });
