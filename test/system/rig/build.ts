import { join } from 'node:path';
import { buildArtifacts } from '../../../infra/build/artifacts.ts';
import { bundleGuard } from '../../../infra/build/bundle-guard.ts';

/**
 * Builds what all runs of one source tree share: the functions, and the guard as it is shipped to
 * the nodes.
 */

await buildArtifacts();
await bundleGuard({
  outdir: join(import.meta.dirname, '..', '..', '..', 'dist', 'guard'),
  node: undefined,
});
