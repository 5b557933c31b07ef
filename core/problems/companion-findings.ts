import {
  describeCompanionProblem,
  type CompanionSnapshot,
  type CompanionState,
} from '../guard/companions.ts';
import type { StatusFinding } from './findings.ts';
import type { NodeView } from './nodes.ts';

/** The findings about companion services. They change neither the verdict nor a node's readiness. */

interface Problem {
  readonly node: string;
  readonly unit: string | null;
  readonly text: string;
  /** The validator signs without this service. */
  readonly isOutage: boolean;
}

const listProblems = (node: string, states: readonly CompanionState[] | null): Problem[] => {
  if (states === null) {
    const text = `The state of the companion services on ${node} cannot be read.`;
    return [{ node, unit: null, text, isOutage: false }];
  }
  return states.flatMap(({ unit, shouldRun, isRunning, problem }) => {
    if (problem === null) return [];
    const text = describeCompanionProblem(`${unit} on ${node}`, problem);
    return [{ node, unit, text, isOutage: shouldRun && (!isRunning || problem === 'crashing') }];
  });
};

const toFindings = (
  problems: readonly Problem[],
  kind: Pick<StatusFinding, 'level' | 'concern'>,
): StatusFinding[] => {
  if (problems.length === 0) return [];
  const first = problems.find(({ unit }) => unit !== null);
  const text = `${problems.map((problem) => problem.text).join(' ')} This starts no failover.`;
  return [
    first
      ? { ...kind, text: `${text} On ${first.node}:`, command: `systemctl status ${first.unit}` }
      : { ...kind, text, command: null },
  ];
};

/** An outage has its own concern, so that an open alert about a standby cannot hide it. */
export const listCompanionFindings = (
  companions: CompanionSnapshot,
  nodes: readonly NodeView[],
): StatusFinding[] => {
  // What a silent guard last reported is out of date, and its silence is a finding already.
  const problems = nodes.flatMap(({ id, name, guard }) => {
    const states = companions[id];
    return states === undefined || guard === 'silent' ? [] : listProblems(name, states);
  });
  const outages = problems.filter(({ isOutage }) => isOutage);
  const others = problems.filter(({ isOutage }) => !isOutage);
  return [
    ...toFindings(outages, { level: 'act', concern: 'missing a companion service' }),
    ...toFindings(others, { level: 'look', concern: 'affected by a faulty companion service' }),
  ];
};
