import { join } from 'node:path';
import { buildArtifacts } from '../../../infra/build/artifacts.ts';
import { bundleGuard } from '../../../infra/build/bundle-guard.ts';

/** Builds what the runs of one tree share: its functions, and the guard as it goes to the nodes. */

await buildArtifacts();
await bundleGuard({
  outdir: join(import.meta.dirname, '..', '..', '..', 'dist', 'guard'),
  node: undefined,
});
