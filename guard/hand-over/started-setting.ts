import * as z from 'zod';
import { logFailure } from '../../adapters/os/failure-log.ts';
import { jsonFile } from '../../adapters/os/state-files.ts';
import type { Obstacle } from '../../chains/interface/node/launch.ts';
import { elapsedMs, type MonotonicMs } from '../../core/safety/time.ts';
import { readMarker } from '../state/marker.ts';
import type { Inventory, InventoryHost } from './inventory.ts';

/** A client keeps the settings that it has started with, whatever its files say later. */

/** The latest run of the unit, and what was wrong with its settings when it began. */
const runFile = jsonFile(
  'started-settings.json',
  z.object({ runId: z.string(), cause: z.string().nullable() }),
);

/** A client or its start script may still be writing the settings until then. */
const settleMs = 10_000;

export const findWrongSetting = ({ layout }: Inventory): Obstacle | undefined =>
  (layout.changedSettings ?? layout.obstacles)[0];

const getRunId = ({ context: { launch } }: Inventory): string | undefined =>
  launch.running.length > 0 && !launch.isUnanswered ? launch.runId : undefined;

/** The record only adds advice, so a damaged one is replaced. */
const readRun = (stateDir: string): ReturnType<typeof runFile.read> => {
  try {
    return runFile.read(stateDir);
  } catch {
    return null;
  }
};

/** @returns a function to call with each inventory. */
export const recordStartedSettings = ({
  config,
  clock,
}: InventoryHost): ((inventory: Inventory) => void) => {
  const { stateDir } = config.paths;
  let firstSeen: { readonly runId: string; readonly atMs: MonotonicMs } | undefined;
  return (inventory) => {
    const runId = getRunId(inventory);
    if (!runId || readMarker(stateDir) !== null) return;
    const earlier = readRun(stateDir);
    if (earlier?.runId === runId) return;
    if (firstSeen?.runId !== runId) firstSeen = { runId, atMs: clock.monotonicMs() };
    // Without an earlier record, this run may be much older than the edit.
    const cause = (earlier && findWrongSetting(inventory)?.cause) ?? null;
    if (cause !== null && elapsedMs(firstSeen.atMs, clock.monotonicMs()) < settleMs) return;
    try {
      runFile.write(stateDir, { runId, cause });
    } catch (error) {
      logFailure("Recording the client's settings", error);
    }
  };
};

/** What was wrong with the settings when the running client started, or null. */
export const findStartedSetting = (stateDir: string, inventory: Inventory): string | null => {
  const run = readRun(stateDir);
  return run !== null && run.runId === getRunId(inventory) ? run.cause : null;
};
