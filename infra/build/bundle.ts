import { build, type Plugin } from 'esbuild';
import { join } from 'node:path';
import { root } from '../../adapters/os/installation.ts';
import { loadDeployment, type Bundle, type DeployedFunction } from '../../local/deployment.ts';
import {
  templateFile,
  type BuildProperties,
  getSharedBuildProperties,
  getBundleExtension,
  findBundles,
} from './built.ts';

/**
 * Builds each function with the template's settings: one ESM bundle for Node 24, with its source
 * map.
 */

const parseAssignment = (text: string): Record<string, string> => {
  const separator = text.indexOf('=');
  return { [text.slice(0, separator)]: text.slice(separator + 1) };
};

export const bundleFunctions = async (
  functions: readonly DeployedFunction[],
  outdir = join(root, '.cache', 'bundles'),
  plugins: Plugin[] = [],
): Promise<Bundle[]> => {
  const settings = getSharedBuildProperties(functions);
  const extension = getBundleExtension(settings);
  await build({
    entryPoints: functions.map(({ codeUri, handler: [stem], build: ownSettings }) => ({
      in: join(codeUri, (ownSettings as unknown as BuildProperties).EntryPoints[0]),
      out: `${stem}/${stem}`,
    })),
    outdir,
    outExtension: { '.js': extension },
    bundle: true,
    platform: 'node',
    target: settings.Target,
    format: settings.Format,
    sourcemap: settings.Sourcemap,
    minify: settings.Minify,
    mainFields: settings.MainFields.split(','),
    external: [...settings.External],
    banner: parseAssignment(settings.Banner[0]),
    plugins,
    logLevel: 'warning',
  });
  return findBundles(functions, outdir);
};

if (import.meta.main) {
  const bundles = await bundleFunctions(loadDeployment(templateFile, {}).functions);
  for (const { name, bytes } of bundles) {
    process.stdout.write(`${name.padEnd(24)} ${(bytes / 1_024).toFixed(0).padStart(6)} KiB\n`);
  }
}
