import { describeUnknownChecks } from '../health/checks.ts';
import type { CheckSummary } from '../health/summary.ts';

/** The words for the results of checks, the same at a terminal and on the pages. */

export const checkLabels: Readonly<Record<CheckSummary['result'], string>> = {
  failed: 'failed',
  unknown: 'could not run',
  passed: 'passed',
  skipped: 'not applicable',
};

const formatCheckName = ({ name, muted }: CheckSummary): string =>
  muted ? `${name} (muted)` : name;

export interface CheckGroup {
  readonly result: CheckSummary['result'];
  /** The names, with the reasons if there are any. */
  readonly text: string;
}

/** One group for each result that occurs, the worst first. */
export const groupChecks = (checks: readonly CheckSummary[]): CheckGroup[] =>
  (Object.keys(checkLabels) as CheckSummary['result'][]).flatMap((result) => {
    const members = checks
      .filter((check) => check.result === result)
      .map((check) => ({ ...check, name: formatCheckName(check) }));
    if (members.length === 0) return [];
    const text = members.some(({ reason }) => reason !== null)
      ? describeUnknownChecks(members)
      : members.map(({ name }) => name).join(', ');
    return { result, text };
  });

export const formatChecks = (checks: readonly CheckSummary[]): string[] =>
  groupChecks(checks).map(({ result, text }) => `${checkLabels[result]}: ${text}`);
