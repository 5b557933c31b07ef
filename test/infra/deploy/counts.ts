import { checkAlarms } from '../alarms/run.ts';
import { countPolicies } from '../iam/counts.ts';
import { finding, type Finding } from './finding.ts';

/** Runs the alarm and IAM suites on the same template, and counts their cases. */

export interface Counted {
  readonly findings: readonly Finding[];
  readonly counts: Readonly<Record<string, number>>;
}

/** Replays the recorded series against the template's alarms. */
export const countAlarms = (): Counted => {
  const { alarms, series, wrong } = checkAlarms();
  return {
    findings: wrong.map((message) => finding('AlarmWrong', 'alarms', message)),
    counts: { alarms, series },
  };
};

const seeds = 40;

/**
 * Evaluates the policies for every call that Baton makes, and for every call that must be denied.
 */
export const countPermissions = async (): Promise<Counted> => {
  const { allowed, denied, wrong } = await countPolicies(seeds);
  return {
    findings: wrong.map((message) => finding('PolicyWrong', 'permissions', message)),
    counts: { policiesAllowed: allowed, policiesDenied: denied },
  };
};
