import type { SelfTestCheck } from '../../../../core/self-test/check.ts';
import { formatNext } from '../../../../core/format.ts';
import type { HealthState } from '../../../operations/checks/finding.ts';

/** Lays out the results of the self-test. */

export const toHealthState = {
  passed: 'ok',
  warning: 'warn',
  failed: 'fail',
  unknown: 'unknown',
  skipped: 'unchecked',
} as const satisfies Record<SelfTestCheck['state'], HealthState>;

const formatState = ({ state }: SelfTestCheck): string =>
  state === 'skipped' ? 'not checked' : toHealthState[state];

export const formatTable = (checks: readonly SelfTestCheck[]): string[] => {
  const nameWidth = Math.max('CHECK'.length, ...checks.map(({ name }) => name.length));
  const stateWidth = Math.max('RESULT'.length, ...checks.map((check) => formatState(check).length));
  const formatRow = (name: string, state: string, time: string, text: string): string =>
    `${name.padEnd(nameWidth)}  ${state.padEnd(stateWidth)}  ${time.padStart(7)}  ${text}`;
  return [
    formatRow('CHECK', 'RESULT', 'TIME', 'DETAILS'),
    ...checks.flatMap((check) => {
      const { name, reason, message, next, durationMs } = check;
      const time = `${(durationMs / 1_000).toFixed(1)} s`;
      const details = reason === null ? message : `${reason}: ${message}`;
      return [
        formatRow(name, formatState(check), time, details),
        ...(next === null ? [] : [formatRow('', '', '', formatNext(next, { indent: 0 }))]),
      ];
    }),
  ];
};
