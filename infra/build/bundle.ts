import { build } from 'esbuild';
import { join } from 'node:path';
import { root } from '../../adapters/os/installation.ts';
import { deploymentOf, type Bundle, type DeployedFunction } from '../../local/deployment.ts';
import { templateFile, type BuildProperties, commonOf, extensionOf, bundlesIn } from './built.ts';

/** Builds each function as the template says: one ESM bundle for Node 24 with its source map. */

const pairOf = (text: string): Record<string, string> => {
  const at = text.indexOf('=');
  return { [text.slice(0, at)]: text.slice(at + 1) };
};

export const bundleFunctions = async (
  functions: readonly DeployedFunction[],
  outdir = join(root, '.cache', 'bundles'),
): Promise<Bundle[]> => {
  const of = commonOf(functions);
  const extension = extensionOf(of);
  await build({
    entryPoints: functions.map(({ codeUri, handler: [stem], build: own }) => ({
      in: join(codeUri, (own as unknown as BuildProperties).EntryPoints[0]),
      out: `${stem}/${stem}`,
    })),
    outdir,
    outExtension: { '.js': extension },
    bundle: true,
    platform: 'node',
    target: of.Target,
    format: of.Format,
    sourcemap: of.Sourcemap,
    external: [...of.External],
    minify: of.Minify,
    mainFields: of.MainFields.split(','),
    banner: pairOf(of.Banner[0]),
    logLevel: 'warning',
  });
  return bundlesIn(functions, outdir);
};

if (import.meta.main) {
  const bundles = await bundleFunctions(deploymentOf(templateFile, {}).functions);
  for (const { name, bytes } of bundles) {
    process.stdout.write(`${name.padEnd(24)} ${(bytes / 1_024).toFixed(0).padStart(6)} KiB\n`);
  }
}
