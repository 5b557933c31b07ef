import { endWithPeriod } from '../../../core/format.ts';
import { properties, type Property, type Verdict } from './checks/violations.ts';

/** The two results of a search, as every mode prints them. CI and the planted bugs read these lines. */

export interface Results {
  runs: number;
  /** How many runs violated each property. */
  readonly failed: Record<Property, number>;
}

const labels: Readonly<Record<Property, string>> = { safety: 'Safety', liveness: 'Liveness' };

export const emptyResults = (): Results => ({ runs: 0, failed: { safety: 0, liveness: 0 } });

export const addVerdict = (results: Results, verdict: Verdict): void => {
  results.runs += 1;
  for (const property of properties) {
    if (verdict[property].length > 0) results.failed[property] += 1;
  }
};

export const hasPassed = ({ failed }: Results): boolean => failed.safety + failed.liveness === 0;

export const printVerdict = (verdict: Verdict): void => {
  for (const property of properties) {
    if (verdict[property].length > 0) console.log(`Violations of ${property}:`);
    for (const message of verdict[property]) console.log(`Violated: ${endWithPeriod(message)}`);
  }
};

export const printResults = ({ runs, failed }: Results): void => {
  for (const property of properties) {
    const result = failed[property] === 0 ? 'passed' : 'FAILED';
    console.log(`${labels[property]}: ${result}, violated in ${failed[property]} of ${runs} runs`);
  }
};
