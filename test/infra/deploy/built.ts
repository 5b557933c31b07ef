import { builtBySam } from '../../../infra/build/artifacts.ts';
import { runDrill } from '../../../cli/drill/run.ts';
import type { ScenarioName } from '../../../cli/drill/scenarios.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { Court } from '../iam/court.ts';
import { stackOf } from '../iam/stack.ts';
import { finding, type Finding } from './finding.ts';

/**
 * Failovers driven by what `sam build` built: its functions, its workflow with the template's
 * substitutions, its documents. Every call of a function, a node or a person is judged by the
 * policies of the template before it is served; a call that IAM would refuse is refused.
 */

export interface Driven {
  readonly findings: readonly Finding[];
  readonly failovers: number;
  /** Calls that were judged, and different questions to IAM among them. */
  readonly calls: number;
  readonly questions: number;
}

/** @param template the one that `sam build` wrote. */
export const driveBuilt = async (
  template: string,
  scenarios: readonly ScenarioName[],
  tell: (sentence: string) => void,
): Promise<Driven> => {
  const court = new Court(stackOf({ DryRun: 'false' }), builtBySam(template).deployment);
  const findings: Finding[] = [];
  for (const scenario of scenarios) {
    const result = await runDrill(
      {
        chain: 'ticker',
        scenario,
        guarded: true,
        keep: false,
        built: template,
        onCall: (call) => court.judge(call),
        clock: systemClock,
        ask: null,
        tell: () => undefined,
      },
      () => undefined,
    );
    tell(`${scenario}: ${result.end}; ${result.sentence}`);
    if (!result.ok) {
      findings.push(
        finding(
          'BuiltFailover',
          scenario,
          `ended in ${result.end}, expected ${result.expectedEnd}; ${result.sentence}`,
        ),
      );
    }
  }
  for (const refused of court.refused) findings.push(finding('AccessDenied', 'built', refused));
  return { findings, failovers: scenarios.length, calls: court.calls, questions: court.questions };
};

if (import.meta.main) {
  const [template = '.aws-sam/build/template.yaml', ...names] = process.argv.slice(2);
  const driven = await driveBuilt(template, names as ScenarioName[], (sentence) => {
    process.stdout.write(`${sentence}\n`);
  });
  process.stdout.write(`${JSON.stringify(driven, null, 1)}\n`);
  process.exitCode = driven.findings.length === 0 ? 0 : 1;
}
