import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../adapters/os/installation.ts';
import { fingerprintSource, isBuildFresh } from '../../infra/build/freshness.ts';

/** One build of the current source, for tests that run the functions or the guard as processes. */

const cache = join(root, '.cache', 'stacks');

const buildOnce = async (): Promise<string> => {
  const fingerprint = fingerprintSource(root);
  const folder = join(cache, fingerprint);
  if (existsSync(folder)) return folder;
  mkdirSync(cache, { recursive: true });
  for (const name of readdirSync(cache)) {
    if (!name.startsWith(fingerprint)) rmSync(join(cache, name), { recursive: true, force: true });
  }
  const { buildStack } = await import('../../infra/build/build-stack.ts');
  const staging = mkdtempSync(`${folder}.`);
  await buildStack(staging);
  try {
    renameSync(staging, folder);
  } catch {
    // Another test has finished the same build first.
    rmSync(staging, { recursive: true, force: true });
  }
  return folder;
};

/** The folder that `baton eject` would write. Tests only read it. */
export const builtStack = isBuildFresh(root)
  ? join(root, 'dist', 'package', 'stack')
  : await buildOnce();

/** It starts several times faster than the source. */
export const builtGuard = join(builtStack, 'guard', 'guard.mjs');

/** A module for such a process to import first, so that a busy machine causes no timeout in it. */
export const patientTimers = join(import.meta.dirname, 'patient-timers.mjs');
