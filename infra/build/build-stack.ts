import type { Plugin } from 'esbuild';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parseDocument } from 'yaml';
import { root } from '../../adapters/os/installation.ts';
import { loadDeployment } from '../../local/deployment.ts';
import { templateFile } from './built.ts';
import { bundleFunctions } from './bundle.ts';
import { bundleGuard } from './bundle-guard.ts';

/**
 * Writes a folder that is ready for `sam deploy`. Its template points at prebuilt bundles, so it
 * needs no `sam build`.
 */
export const buildStack = async (folder: string, plugins: Plugin[] = []): Promise<void> => {
  rmSync(folder, { recursive: true, force: true });
  const template = parseDocument(readFileSync(templateFile, 'utf8'), { logLevel: 'error' });
  const { functions } = loadDeployment(templateFile, {
    SlackEnabled: 'true',
    RelayEnabled: 'true',
    DrillsEnabled: 'true',
  });
  // Source maps would make the package five times as large.
  await bundleFunctions(
    functions.map((deployed) => ({ ...deployed, build: { ...deployed.build, Sourcemap: false } })),
    join(folder, 'functions'),
    plugins,
  );
  template.deleteIn(['Globals', 'Function', 'CodeUri']);
  for (const {
    logicalId,
    handler: [stem],
  } of functions) {
    template.setIn(['Resources', logicalId, 'Properties', 'CodeUri'], `functions/${stem}/`);
    template.setIn(['Resources', logicalId, 'Metadata'], { SkipBuild: true });
  }
  const text = template
    .toString({ lineWidth: 0 })
    // The ejected folder has no infra/stack, so its template is the one to edit.
    .replace(/^# Generated from .*\n+/, '')
    .replaceAll('infra/documents/', 'documents/')
    .replace('; npm run baton -- status', '; baton status');
  if (text.includes('BuildMethod')) {
    throw new Error('a function of the template was not built: switch it on above');
  }
  writeFileSync(join(folder, 'template.yaml'), text);
  for (const path of [
    'statemachines',
    'samconfig.toml',
    'validators.example.yaml',
    'docs/validators.schema.json',
  ]) {
    cpSync(join(root, path), join(folder, path), { recursive: true });
  }
  for (const path of ['documents', 'templates', 'build/node-sums.txt', 'scripts/discover.sh']) {
    cpSync(join(root, 'infra', path), join(folder, basename(path)), { recursive: true });
  }
  await bundleGuard({ outdir: join(folder, 'guard'), plugins });
};
