import { describe, expect, test } from 'vitest';
import {
  alive,
  baton,
  enrolled,
  hub,
  batonText,
  records,
  started,
  text,
  printedJson,
  useCli,
  expectError,
} from '../../support/cli/cli-harness.ts';
import { amber, birch, makeConfig, robin } from '../../support/core.ts';
import { linesWith } from '../../support/cli/messages.ts';

useCli({ inMemory: true });

const outcomes = (): unknown[] =>
  (printedJson['outcomes'] as { code: string | null; asksPeople: boolean }[]).map(
    ({ code, asksPeople }) => code ?? asksPeople,
  );
const now = 1_700_000_000_000;

describe('explain policy', () => {
  test('shows what Assess would decide, and starts nothing', async () => {
    await enrolled();
    alive([amber, birch]);
    expect(await batonText('explain', 'policy', 'hub-1')).toBe(0);
    expect(text).toMatchSnapshot();
    await baton('explain', 'policy', 'hub-1');
    expect(outcomes()).toEqual([true, true, true]);
    expect(started).toEqual([]);
  });
  test('shows an automatic policy with its assumptions', async () => {
    await enrolled({
      policy: {
        mode: 'auto',
        approvers: ['role/approver'],
        evidence: ['stopped', 'lapsed', 'attested'],
        assumptions: { lapsed: 'Clocks are true enough.', attested: 'People tell the truth here.' },
      },
    });
    alive([amber, birch]);
    expect(await batonText('explain', 'policy', 'hub-1')).toBe(0);
    expect(linesWith(text, /Clocks are true enough|People tell the truth here/)).toMatchSnapshot();
    expect(linesWith(text, birch)).toMatchSnapshot();
    await baton('explain', 'policy', 'hub-1');
    expect(outcomes()).toEqual([false, false, false]);
  });
  test('shows what blocks a verdict and an operator’s request, and why no standby is ready', async () => {
    await enrolled();
    alive([amber, birch]);
    await records().addHistory(hub, { execution: 'one', atMs: now - 60_000 });
    expect(await baton('explain', 'policy', 'hub-1')).toBe(0);
    expect(outcomes()).toEqual([true, true, true]);
    expect(printedJson).toMatchObject({ failoversWithinADay: 1, verdict: 'healthy' });
    alive([amber]);
    await baton('explain', 'policy', 'hub-1');
    expect(outcomes()).toEqual(['CandidateNotReady', 'CandidateNotReady', 'CandidateNotReady']);
    expect(printedJson).toMatchObject({
      nodes: [
        { name: 'amber', notReady: null },
        { name: 'birch', notReady: expect.any(String) as string },
      ],
    });
  });
  test('shows an active pause, an expired one, and a streak of failovers', async () => {
    await enrolled();
    alive([amber, birch]);
    await records().writeWatch(hub, 'home', {
      samples: [],
      state: 'suspect',
      episode: 'abc',
      paged: false,
    });
    await records().pause(hub, { by: robin, reason: 'Upgrade.', atMs: now, untilMs: now + 1 });
    await batonText('explain', 'policy', 'hub-1');
    expect(linesWith(text, 'suspect')).toMatchSnapshot();
    expect(linesWith(text, 'Paused')).toMatchSnapshot();
    expect(text).toContain('  next: baton resume hub-1\n');
    await records().pause(hub, { by: robin, reason: 'Upgrade.', atMs: now, untilMs: now });
    await baton('explain', 'policy', 'hub-1');
    expect(printedJson).toMatchObject({ paused: null });
  });
  test('handles a validator that is not configured, and one that is not enrolled', async () => {
    expect(await baton('explain', 'policy', 'hub-1')).toBe(2);
    await records().writeConfig(makeConfig());
    expect(await baton('explain', 'policy', 'hub-1')).toBe(0);
    expect(outcomes()).toEqual(['LeaseMissing', 'LeaseMissing', 'LeaseMissing']);
    expect(printedJson).toMatchObject({ lease: null });
  });
  test('needs a validator, unlike explain of an execution', async () => {
    expect(await baton('explain', 'policy')).toBe(2);
    expectError({ code: 'InputInvalid', field: 'VALIDATOR' });
    expect(await baton('explain', 'hub-1.t1.x', 'hub-1')).toBe(2);
    expectError({ code: 'InputInvalid', message: expect.stringContaining('hub-1') as string });
    expect(await baton('explain', 'hub-1.t1.x')).toBe(0);
  });
});
