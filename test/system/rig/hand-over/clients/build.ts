import { join } from 'node:path';
import { build } from 'esbuild';
import { buildExecutable } from '../../../../../infra/build/bundle-guard.ts';

export const buildFakeClient = async (file: string): Promise<void> => {
  const entryPoints = [join(import.meta.dirname, 'main.ts')];
  await buildExecutable(file, process.execPath, (outfile) =>
    build({ entryPoints, outfile, bundle: true, platform: 'node', logLevel: 'error' }),
  );
};
