import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { root } from '../../../adapters/os/installation.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';

const workflow = parse(readFileSync(join(root, '.github', 'workflows', 'release.yml'), 'utf8')) as {
  jobs: { build: { steps: { run?: string }[] } };
};
const script = workflow.jobs.build.steps.find(({ run }) => run?.includes('.ci/run'))?.run ?? '';

test.each([
  ['no part is stale', "echo '[]'", 0],
  ['a part is stale', `echo '["sim"]'`, 1],
  ['the record cannot be checked', "echo '[]'; exit 2", 2],
])("the release workflow's check of the record, when %s", (_, answer, exitCode) => {
  const cwd = tempDirForTest('release-');
  mkdirSync(join(cwd, '.ci'));
  const runner = `#!/bin/sh\n[ "$*" = '--resume --matrix' ] || exit 9\n${answer}\n`;
  writeFileSync(join(cwd, '.ci', 'run'), runner, { mode: 0o755 });
  // GitHub runs a step with `bash -e`.
  expect(spawnSync('bash', ['-e', '-c', script], { cwd }).status).toBe(exitCode);
});
