import { loadSamBuild } from '../../../infra/build/artifacts.ts';
import { runDrill } from '../../../cli/commands/drill/run.ts';
import type { ScenarioName } from '../../../cli/operations/sandbox/scenarios.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { PolicyEnforcer } from '../iam/policy-enforcer.ts';
import { resolveStack } from '../iam/stack.ts';
import { finding, type Finding } from './finding.ts';

/**
 * Runs failovers on the output of `sam build`: its functions, its workflow with the template's
 * substitutions, and its documents. Every call by a function, node or operator is checked against
 * the template's policies, and is denied if IAM would deny it.
 */

export interface BuiltRunResult {
  readonly findings: readonly Finding[];
  readonly failovers: number;
  /** The number of calls that were checked, and of distinct IAM requests among them. */
  readonly calls: number;
  readonly questions: number;
}

/** @param template The template that `sam build` wrote. */
export const runBuiltFailovers = async (
  template: string,
  scenarios: readonly ScenarioName[],
  log: (message: string) => void,
): Promise<BuiltRunResult> => {
  const enforcer = new PolicyEnforcer(
    resolveStack({ DryRun: 'false' }),
    loadSamBuild(template).deployment,
  );
  const findings: Finding[] = [];
  for (const scenario of scenarios) {
    const result = await runDrill(
      {
        chain: 'ticker',
        scenario,
        guarded: true,
        keep: false,
        built: template,
        onCall: (call) => enforcer.authorize(call),
        clock: systemClock,
        ask: null,
        report: () => undefined,
      },
      () => undefined,
    );
    log(`${scenario}: ${result.end}; ${result.sentence}`);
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
  for (const refused of enforcer.refused) findings.push(finding('AccessDenied', 'built', refused));
  return {
    findings,
    failovers: scenarios.length,
    calls: enforcer.calls,
    questions: enforcer.questions,
  };
};

if (import.meta.main) {
  const [template = '.aws-sam/build/template.yaml', ...names] = process.argv.slice(2);
  const result = await runBuiltFailovers(template, names as ScenarioName[], (message) => {
    process.stdout.write(`${message}\n`);
  });
  process.stdout.write(`${JSON.stringify(result, null, 1)}\n`);
  process.exitCode = result.findings.length === 0 ? 0 : 1;
}
