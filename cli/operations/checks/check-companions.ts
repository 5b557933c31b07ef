import type { ValidatorConfig } from '../../../core/config/config.ts';
import {
  describeCompanionProblem,
  type CompanionSnapshot,
  type CompanionState,
} from '../../../core/guard/companions.ts';
import { getLogCommand } from '../../../core/guard/installed-facts.ts';
import { diagnose, ok, type Diagnosis, type Finding } from './finding.ts';

/** Checks the companion services. No failover depends on them, so the worst result is a warning. */

const diagnoseNode = (
  validator: string,
  name: string,
  states: readonly CompanionState[] | null,
): Diagnosis[] => {
  if (states === null) {
    const next = `On ${name}: ${getLogCommand(validator)}`;
    return [diagnose('warn', 'The state of its companion services cannot be read.', next)];
  }
  if (states.length === 0) {
    return [
      diagnose(
        'warn',
        'Its guard starts no companion service, although that of another node does.',
        `Add companions to guards/${name}/${validator}.json, then run: baton node add ${name}`,
      ),
    ];
  }
  return states.map(({ unit, isRunning, problem }) =>
    problem === null
      ? ok(`Companion service ${unit} is ${isRunning ? 'running' : 'not running'}.`)
      : diagnose(
          'warn',
          describeCompanionProblem(unit, problem),
          `On ${name}: systemctl status ${unit}`,
        ),
  );
};

export const checkCompanions = (
  { id: validator, nodes }: ValidatorConfig,
  companions: CompanionSnapshot,
): Finding[] => {
  if (Object.keys(companions).length === 0) return [];
  return nodes.flatMap(({ id, name }) => {
    const { [id]: states = [] } = companions;
    const subject = { check: 'companions', validator, node: name };
    return diagnoseNode(validator, name, states).map((diagnosis) => ({ ...subject, ...diagnosis }));
  });
};
