import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { listAlarmNames } from '../../../core/fleet/alarms.ts';
import type { StackReader } from '../../../cli/operations/stack/stack-reader.ts';

/** A `StackReader` for a healthy stack and healthy machines. */

const root = join(import.meta.dirname, '..', '..', '..');

export const createHealthyStack = (): StackReader => ({
  stack: 'baton',
  document: async (name) =>
    parse(
      readFileSync(join(root, 'infra', 'documents', `${name.replace('baton-', '')}.yaml`), 'utf8')
        // As SSM may return it.
        .replace(/timeoutSeconds: (\d+)/, "timeoutSeconds: '$1'"),
    ) as unknown,
  at: () => undefined,
  parameters: async () => ({ DryRun: 'false' }),
  isUpdating: async () => false,
  concurrency: async () => 1_000,
  keyState: async () => 'Enabled',
  alarms: async () =>
    listAlarmNames().map((name) => ({
      name: `baton-${name}`,
      state: 'OK',
      actionsEnabled: true,
      actions: 1,
      sinceMs: 0,
    })),
  subscriptions: async () => ({ confirmed: 1, pending: 0 }),
  schedules: async () => [{ name: 'baton-WatchSchedule-1', state: 'ENABLED' }],
  clockAheadMs: async () => 400,
  agents: async (nodes) => Object.fromEntries(nodes.map((id) => [id, 'Online'])),
  machines: async (nodes) =>
    Object.fromEntries(nodes.map((id) => [id, { state: 'running', tag: 'baton' }])),
});
