import { dirname } from 'node:path';
import type { Resolved, DeployTarget, Template } from './model.ts';
import { isTree, onlyKeys, readYamlFile, TemplateError, requireTree } from './read.ts';
import { Resolution } from './resolution.ts';

/**
 * Resolves the SAM template for one deployment. It validates parameters, evaluates conditions and
 * intrinsic functions, and generates deterministic names and ARNs. Anything unsupported is an
 * error.
 *
 *     const { resources } = resolveTemplate(loadTemplate('template.yaml'), { region, account,
 * stack, parameters: { Mode: 'home' } });
 */

export type { StackOutput, Resolved, Resource, DeployTarget, Template } from './model.ts';
export { TemplateError, type Tree } from './read.ts';

const sections = [
  'AWSTemplateFormatVersion',
  'Transform',
  'Description',
  'Metadata',
  'Parameters',
  'Mappings',
  'Conditions',
  'Rules',
  'Globals',
  'Resources',
  'Outputs',
];
/**
 * @throws TemplateError for invalid YAML, an unknown section, tag or key, or a template without
 * resources.
 */
export const loadTemplate = (file: string): Template => {
  const tree = requireTree(file, readYamlFile(file, { tags: true }));
  onlyKeys(file, tree, sections);
  if (!isTree(tree['Resources'])) throw new TemplateError(file, 'there are no resources');
  return { folder: dirname(file), tree };
};

/** @throws TemplateError for an unknown or invalid parameter, rule, reference, function or type. */
export const resolveTemplate = (template: Template, target: DeployTarget): Resolved =>
  new Resolution(template, target).run();
