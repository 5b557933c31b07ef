import { z } from 'zod';
import { finding, isTree, treeAt, type Finding, type Tree } from './finding.ts';
import type { Skip } from './skips.ts';

/**
 * Compares checkov's findings with skips.ts. The skips are kept there because inside the template
 * they would go unread.
 */

const check = z.object({ check_id: z.string(), check_name: z.string(), resource: z.string() });
const reportSchema = z.object({
  results: z.object({ failed_checks: z.array(check) }),
  summary: z.object({
    passed: z.number(),
    failed: z.number(),
    skipped: z.number(),
    parsing_errors: z.number(),
    resource_count: z.number(),
  }),
});
export type CheckovReport = z.infer<typeof reportSchema>;

export const parseCheckovReport = (text: string): CheckovReport =>
  reportSchema.parse(JSON.parse(text));

const covers = (skip: Skip, id: string, logicalId: string): boolean =>
  skip.check === id &&
  skip.resources.some((resource) =>
    resource.startsWith('*') ? logicalId.endsWith(resource.slice(1)) : resource === logicalId,
  );

/** `AWS::KMS::Key.TableKey` names TableKey. */
const toLogicalId = (resource: string): string => resource.split('.').at(-1) ?? resource;

export const checkovFindings = (
  { results, summary }: CheckovReport,
  skips: readonly Skip[],
): Finding[] => {
  const failed = results.failed_checks.map(({ check_id: id, check_name: name, resource }) => ({
    id,
    name,
    logicalId: toLogicalId(resource),
  }));
  return [
    ...(summary.parsing_errors > 0
      ? [finding('CheckovUnread', 'template', `${summary.parsing_errors} parsing errors`)]
      : []),
    ...(summary.passed === 0
      ? [finding('CheckovUnread', 'template', 'checkov checked nothing')]
      : []),
    ...(summary.skipped > 0
      ? [
          finding(
            'SkipElsewhere',
            'template',
            `${summary.skipped} skips in the template; put them into test/infra/deploy/skips.ts`,
          ),
        ]
      : []),
    ...failed
      .filter(({ id, logicalId }) => !skips.some((skip) => covers(skip, id, logicalId)))
      .map(({ id, name, logicalId }) => finding('CheckovFailed', `${id} ${logicalId}`, name)),
    ...skips.flatMap((skip) =>
      skip.resources
        .filter(
          (resource) =>
            !failed.some(({ id, logicalId }) =>
              covers({ ...skip, resources: [resource] }, id, logicalId),
            ),
        )
        .map((resource) =>
          finding(
            'SkipNotNeeded',
            `${skip.check} ${resource}`,
            'checkov no longer reports it: remove it from test/infra/deploy/skips.ts',
          ),
        ),
    ),
    ...skips
      .filter(({ reason }) => reason.length < 40)
      .map((skip) => finding('SkipWithoutReason', skip.check, 'give a reason')),
  ];
};

/** Compares the cfn-lint rules that a template disables with those that skips.ts explains. */
export const lintIgnoreFindings = (template: Tree, ignores: readonly Skip[]): Finding[] => {
  const written = Object.entries(treeAt(template, 'Resources')).flatMap(([id, resource]) => {
    const rules = isTree(resource)
      ? treeAt(resource, 'Metadata', 'cfn-lint', 'config')['ignore_checks']
      : undefined;
    return Array.isArray(rules) ? rules.map((rule) => `${String(rule)} ${id}`) : [];
  });
  const explained = ignores.flatMap(({ check: rule, resources }) =>
    resources.map((id) => `${rule} ${id}`),
  );
  return [
    ...written
      .filter((item) => !explained.includes(item))
      .map((item) =>
        finding('IgnoreUnexplained', item, 'give a reason in test/infra/deploy/skips.ts'),
      ),
    ...explained
      .filter((item) => !written.includes(item))
      .map((item) => finding('IgnoreGone', item, 'the template no longer has it')),
  ];
};
