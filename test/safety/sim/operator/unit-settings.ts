import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The settings of a unit that the simulated systemd obeys. */
export interface UnitSettings {
  /** It starts after the guard is ready, and stops before the guard if both are to stop. */
  readonly isAfterGuard: boolean;
  readonly obeysStartLock: boolean;
  readonly restart: string;
  readonly restartMs: number;
  readonly stopTimeoutMs: number;
  readonly startLimitMs: number;
}

/** The last assignment counts, as with a drop-in. The defaults are systemd's. */
export const parseUnit = (text: string): UnitSettings => {
  const get = (name: string): string | undefined =>
    [...text.matchAll(new RegExp(`^${name}=(.*)$`, 'gm'))].at(-1)?.[1];
  const getMs = (name: string, defaultSeconds: number): number => {
    const seconds = Number(get(name) ?? defaultSeconds);
    if (Number.isNaN(seconds)) throw new TypeError(`${name}: only plain seconds are simulated`);
    return seconds * 1_000;
  };
  return {
    isAfterGuard: /^After=baton-guard@/m.test(text),
    obeysStartLock: /^ConditionPathExists=!.*\/start-locked$/m.test(text),
    restart: get('Restart') ?? 'no',
    restartMs: getMs('RestartSec', 0.1),
    stopTimeoutMs: getMs('TimeoutStopSec', 90),
    startLimitMs: getMs('StartLimitIntervalSec', 10),
  };
};

export const readShippedUnit = (name: string): string =>
  readFileSync(join(import.meta.dirname, '../../../../guard/systemd', name), 'utf8');
