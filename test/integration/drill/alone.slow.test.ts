import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { bundle } from '../../../cli/commands/bundle/bundle.ts';
import { checkBundle } from '../../../cli/operations/bundle/format.ts';
import { createSilentOutput } from '../../../cli/operations/sandbox/enrol.ts';
import { scenarios } from '../../../cli/operations/sandbox/scenarios.ts';
import { startWorld } from '../../../cli/operations/sandbox/world.ts';
import { failover } from '../../../cli/operations/move/failover.ts';
import { history } from '../../../cli/commands/history/history.ts';
import { cloudContext } from '../../../cli/operations/sandbox/context.ts';
import type { Context } from '../../../cli/operations/context.ts';
import { checkClaims } from '../../../cli/commands/verify-bundle/claims.ts';
import { validatorId } from '../../../core/safety/ids.ts';

/** One person at one terminal, with the real functions and guards on the local cloud. */

const drill = validatorId.parse('drill');
const robin = 'arn:aws:sts::123456789012:assumed-role/baton-operator/robin';
const until = (check: () => Promise<unknown>) =>
  vi.waitUntil(check, { timeout: 120_000, interval: 500 });

test('a single operator denies, approves and attests in the command that made the request', async () => {
  const { attested } = scenarios;
  const { chain, cloud, amber, birch, dir } = await startWorld({
    clock,
    chain: 'ticker',
    scenario: { ...attested, policy: { ...attested.policy, approvers: ['role/baton-operator'] } },
    singleOperator: true,
    guarded: true,
    keep: false,
    built: null,
    withSlack: false,
    progress: () => undefined,
    onClose: onTestFinished,
  });
  const typed: [prompt: string, line: string][] = [];
  const operator: Context = {
    ...cloudContext(
      cloud,
      robin,
      createSilentOutput(() => undefined),
    ),
    ask: async (question) => {
      const [prompt, line] = typed.shift() ?? ['no further prompt', ''];
      expect(question).toContain(prompt);
      return line;
    },
  };
  await until(() => chain.firstSignedAbove(0));
  await until(async () => (await operator.records.readReport(drill, birch.id))?.synced);

  typed.push(['Approve this plan?', '']);
  const denied = await failover(operator, drill, {
    kind: 'switchover',
    reason: 'Upgrade.',
    wait: true,
  });
  expect(denied.json).toMatchObject({ error: 'Denied' });
  expect(await operator.lease.read(drill)).toMatchObject({ term: 1, holder: amber.id });

  await amber.sandbox.powerOff();
  typed.push(
    ['Approve this plan?', 'y'],
    ['do you attest it now?', 'y'],
    ['Type off or fenced', 'off'],
    ['Type the name of the node', 'amber'],
  );
  const { json } = await failover(operator, drill, {
    kind: 'failover',
    reason: 'Dead.',
    wait: true,
  });
  expect([json, typed]).toMatchObject([{ status: 'SUCCEEDED', error: null }, []]);
  expect(await operator.lease.read(drill)).toMatchObject({
    holder: birch.id,
    evidence: { kind: 'attested', by: robin, how: 'Self-attested: The machine of amber is off.' },
  });

  const { lines } = await history(operator, drill, { last: '5' });
  expect(lines.join('\n').match(/self-approved/g)).toHaveLength(1);
  expect(cloud.published.map(({ message }) => message).join('\n')).toContain('self-approved');

  const out = join(dir, 'bundle.jsonl');
  await bundle(operator, String(json['execution']), { out, force: false });
  const checked = checkBundle(readFileSync(out, 'utf8'));
  const records = checked.ok ? checked.records : [];
  expect(checkClaims(records).filter(({ state }) => state !== 'holds')).toEqual([]);
  expect(checkClaims(records).find(({ claim }) => claim === 'approval')?.sentence).toContain(
    'self-approved by robin',
  );
  const withoutTakeTerm = records.filter(({ content }) => content['name'] !== 'TakeTerm');
  expect(checkClaims(withoutTakeTerm)).toContainEqual(
    expect.objectContaining({ claim: 'approval', state: 'broken' }),
  );
});
