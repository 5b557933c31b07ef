import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseDocument } from 'yaml';
import { root } from '../../runtime/installation.ts';
import { deploymentOf } from '../deployment.ts';
import { templateFile } from '../lambda/built.ts';
import { bundleFunctions } from '../lambda/bundle.ts';
import { bundleGuard } from '../lambda/bundle-guard.ts';

/**
 * Writes a folder that `sam deploy` takes as it is: the template points at built functions, so it
 * needs no `sam build`.
 */
export const buildStack = async (folder: string): Promise<void> => {
  rmSync(folder, { recursive: true, force: true });
  const template = parseDocument(readFileSync(templateFile, 'utf8'), { logLevel: 'error' });
  const { functions } = deploymentOf(templateFile, {
    SlackEnabled: 'true',
    RelayEnabled: 'true',
    DrillsEnabled: 'true',
  });
  // Source maps would make the package five times as large.
  await bundleFunctions(
    functions.map((one) => ({ ...one, build: { ...one.build, Sourcemap: false } })),
    join(folder, 'functions'),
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
    .replace('; npm run baton -- status', '; baton status');
  if (text.includes('BuildMethod')) {
    throw new Error('a function of the template was not built: switch it on above');
  }
  writeFileSync(join(folder, 'template.yaml'), text);
  for (const path of [
    'statemachines',
    'documents',
    'templates',
    'samconfig.toml',
    'validators.example.yaml',
    'docs/validators.schema.json',
  ]) {
    cpSync(join(root, path), join(folder, path), { recursive: true });
  }
  cpSync(join(root, 'local/lambda/node-sums.txt'), join(folder, 'node-sums.txt'));
  await bundleGuard({ outdir: join(folder, 'guard') });
};
