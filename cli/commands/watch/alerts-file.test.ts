import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { BatonError } from '../../../core/errors.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { loadAlerts } from './alerts.ts';

const folder = mkdtempSync(join(tmpdir(), 'baton-alerts-'));
const file = join(folder, 'alerts.yaml');
afterAll(() => rmSync(folder, { recursive: true }));

test.each([
  ['url: {env: BATON_UNSET_HOOK}', 'destinations.0.url'],
  ['url: hooks.example/SECRET', 'destinations.0.url'],
  ['url:https://a.example/SECRET', 'destinations.0'],
  ['url: https://a.example, x:SECRET', 'destinations.0'],
  ['url: https://a.example, R0SECRET', 'destinations.0'],
  ['url: https://a.example, minSeverty: critical', 'destinations.0'],
  ['url: https://a.example, minSeverity: Critical', 'destinations.0.minSeverity'],
])('the error for "%s" has its line and field, and no secret', async (fields, field) => {
  writeFileSync(file, `destinations:\n  - {name: chat, kind: slack, ${fields}}\n`);
  const error = (await loadAlerts(file, new VirtualClock()).catch(
    (cause: unknown) => cause,
  )) as BatonError;
  const text = `${error.message} / ${error.fix}`.replace(file, 'FILE');
  expect(error).toMatchObject({ code: 'ConfigInvalid', field });
  expect(text).toMatch(/^FILE:2:\d+/);
  expect(text).not.toContain('SECRET');
  expect(text).toMatchSnapshot();
});
