import type { Format } from 'esbuild';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { canonicalJson } from '../../core/canonical.ts';
import { root } from '../../adapters/os/installation.ts';
import type { Bundle, DeployedFunction } from '../../local/deployment.ts';

/** How the template has its functions built, and where the built modules lie. */

export const templateFile = join(root, 'template.yaml');

export interface BuildProperties {
  readonly EntryPoints: readonly [string];
  readonly Format: Format;
  readonly OutExtension: readonly [string];
  readonly Target: string;
  readonly MainFields: string;
  readonly Minify: boolean;
  readonly Sourcemap: boolean;
  /** What the guard alone loads. */
  readonly External: readonly string[];
  readonly Banner: readonly [string];
}

/**
 * All functions are built alike, so one run of esbuild builds them all.
 * @throws Error when one of them is not.
 */
export const commonOf = (functions: readonly DeployedFunction[]): BuildProperties => {
  const [first, ...rest] = functions.map(({ build: { EntryPoints: _entry, ...of } }) => of);
  const other = rest.find((one) => canonicalJson(one) !== canonicalJson(first));
  if (!first || other) throw new Error('the functions of the template are not all built alike');
  return first as unknown as BuildProperties;
};

export const extensionOf = ({ OutExtension: [extension] }: BuildProperties): string =>
  extension.split('=')[1] ?? '.js';

/** What `bundleFunctions` has built before. @throws Error when one of them is not there. */
export const bundlesIn = (
  functions: readonly DeployedFunction[],
  outdir = join(root, '.cache', 'bundles'),
): Bundle[] => {
  const extension = extensionOf(commonOf(functions));
  return functions.map(({ name, handler: [stem] }) => {
    const file = join(outdir, stem, `${stem}${extension}`);
    return { name, file, bytes: statSync(file).size };
  });
};
