import type { ValidatorConfig } from '../../core/config/config.ts';
import type { Tenant } from '../../core/drain/obstacles.ts';
import { addDrain, noDrains, type Drain, type DrainRecord } from '../../core/drain/record.ts';
import { drainId } from './batch.ts';
import { amber, birch, makeConfig, makeLease, makeReport, robin } from './core.ts';

/** Fixtures for drains. By default robin drains amber. */

export const makeDrain = (options: Partial<Drain> = {}): Drain => ({
  id: drainId,
  kind: 'drain',
  machines: [{ id: amber, name: 'amber' }],
  by: robin,
  reason: 'Kernel update.',
  atMs: 0,
  started: 0,
  advancedAtMs: 0,
  ...options,
});

export const makeDrainRecord = (...drains: Drain[]): DrainRecord =>
  drains.reduce(addDrain, noDrains);

/** Signs on amber, and birch is ready. */
export const makeTenant = (
  options: Partial<Tenant> = {},
  config: ValidatorConfig = options.config ?? makeConfig(),
): Tenant => ({
  config,
  isPrepared: false,
  lease: makeLease({ validator: config.id }),
  reports: { [birch]: makeReport({ node: birch, signing: false }) },
  ...options,
});
