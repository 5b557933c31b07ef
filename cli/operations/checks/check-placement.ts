import { listPlacementWarnings } from '../../../core/fleet/placement-warnings.ts';
import type { ValidatorReading } from './check-validator.ts';
import { observedValue } from '../../../core/observed.ts';
import type { Finding } from './finding.ts';

/** @param readings the whole fleet. */
export const checkPlacement = (readings: readonly ValidatorReading[]): Finding[] => {
  const configs = readings.flatMap(({ config }) => observedValue(config) ?? []);
  const leases = new Map(readings.map(({ validator, lease }) => [validator, observedValue(lease)]));
  return listPlacementWarnings(configs, leases).map(({ machine, message, next }) => ({
    check: 'placement',
    validator: null,
    node: machine,
    state: 'warn',
    sentence: message,
    next,
  }));
};
