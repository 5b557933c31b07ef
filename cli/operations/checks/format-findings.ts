import { formatNext, pluralize } from '../../../core/format.ts';
import type { Finding } from './finding.ts';

/** The findings about one validator, as the commands of its set-up show them. */

/** What needs attention comes last, next to the prompt. */
const rowOrder: readonly Finding['state'][] = ['ok', 'unchecked', 'warn', 'unknown', 'fail'];

export const formatTable = (findings: readonly Finding[]): string[] => {
  const getSubject = ({ check, node }: Finding): string => `${check} ${node ?? ''}`;
  const width = Math.max(...findings.map((finding) => getSubject(finding).length));
  return rowOrder.flatMap((state) =>
    findings
      .filter((finding) => finding.state === state)
      .flatMap((finding) => [
        `${state.padEnd(9)}  ${getSubject(finding).padEnd(width)}  ${finding.sentence}`,
        ...(finding.next === null ? [] : [formatNext(finding.next, { indent: 11 })]),
      ]),
  );
};

/** The passed checks share one line. */
export const formatBriefly = (findings: readonly Finding[]): string[] => {
  const others = findings.filter(({ state }) => state !== 'ok');
  return [`${pluralize(findings.length - others.length, 'check')} passed.`, ...formatTable(others)];
};
