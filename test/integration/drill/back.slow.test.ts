import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { checkClaims } from '../../../cli/verify-bundle/claims.ts';
import { checkBundle } from '../../../cli/bundle/format.ts';
import { submitDecision } from '../../../cli/approve.ts';
import { bundle } from '../../../cli/bundle/bundle.ts';
import { failover } from '../../../cli/failover/failover.ts';
import { validatorId } from '../../../core/safety/ids.ts';
import { scenarios } from '../../../cli/drill/scenarios.ts';
import { startWorld } from '../../../cli/drill/world.ts';
import { systemClock as clock } from '../../../adapters/os/clock.ts';

/** The real functions, guards and SSM documents, on the local cloud. */

const drill = validatorId.parse('drill');
const until = (check: () => Promise<unknown>) =>
  vi.waitUntil(check, { timeout: 120_000, interval: 500 });

test('a standby that cannot start gives the key back, and the bundle contains both proofs', async () => {
  const scenario = {
    ...scenarios.switchover,
    timing: { ...scenarios.crash.timing, verifyDeadlineMs: 15_000 },
  };
  const { chain, birch, getContext, dir } = await startWorld({
    clock,
    chain: 'ticker',
    scenario,
    guarded: true,
    keep: false,
    built: null,
    withSlack: false,
    progress: () => undefined,
    onClose: onTestFinished,
  });
  const requester = getContext('requester');
  const approver = getContext('approver');
  await until(() => chain.firstSignedAbove(0));
  await until(async () => (await requester.records.readReport(drill, birch.id))?.synced);
  await chain.breakProcess(birch);

  const moving = failover(requester, drill, { kind: 'switchover', reason: 'Upgrade.', wait: true });
  for (const move of ['Stop amber, then let birch', 'Stop birch, then let amber']) {
    await until(async () => (await approver.approvals.waiting(drill))?.sentence.startsWith(move));
    await submitDecision(approver, drill, { answer: 'approve', purpose: 'approval' });
  }
  const { lines, json } = await moving;
  expect(lines.slice(0, 2)).toEqual([
    'WentBack: birch got the key but was not seen signing in time. The key went back: amber signs for drill in term 3.',
    'Who may sign now: amber, in term 3.',
  ]);
  expect(
    await chain.findings({
      from: 0,
      switchedAt: await chain.head(),
      oldNode: 'birch',
      newNode: 'amber',
    }),
  ).toMatchObject({ doubleSigned: 0 });

  const out = join(dir, 'bundle.jsonl');
  await bundle(requester, String(json['execution']), { out, force: false });
  const checked = checkBundle(readFileSync(out, 'utf8'));
  const records = checked.ok ? checked.records : [];
  expect(checkClaims(records).map(({ state }) => state)).toEqual(Array(8).fill('holds'));
  const proof = records.findLast(
    ({ content }) => content['name'] === 'Fence' && 'output' in content,
  );
  expect(checkClaims(records.filter((record) => record !== proof))).toContainEqual(
    expect.objectContaining({ claim: 'release', state: 'broken' }),
  );
});
