import { join, relative } from 'node:path';
import { mergeConfig } from 'vitest/config';
import { rewordMessages } from './test/support/reword.ts';
import config from './vitest.config.ts';

const root = import.meta.dirname;

// Snapshots are meant to fail when a message changes, so this run writes its own.
export default mergeConfig(config, {
  plugins: [rewordMessages(root)],
  test: {
    update: true,
    // These compare the manual and the workflow with the messages.
    exclude: ['test/repo/**', '**/*.slow.test.ts'],
    resolveSnapshotPath: (file: string, extension: string) =>
      join(root, '.cache', 'reworded', relative(root, file) + extension),
  },
});
