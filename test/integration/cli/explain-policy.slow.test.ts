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

useCli();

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
    expect(text.split('\n')).toEqual([
      'hub-1',
      '  at stake on cometbft, when it does not sign: Jailed after about 95 % of a window of blocks is missed (cosmoshub-4: 10,000 blocks, some 16 hours), ' +
        'then 0.01 % of the stake is slashed.',
      '    when it signs twice: 5 % of the stake is slashed, and the validator is tombstoned: its key never signs again.',
      '    sources: https://docs.cosmos.network/main/build/modules/slashing and https://hub.cosmos.network/main/validators/overview',
      '  the guard is the signer: an expired lease (lapsed) can be accepted as proof that it has stopped',
      '  mode approve; 1 of role/approver must approve within 900 s',
      '  evidence that is accepted: relinquished, stopped, powered-off',
      '  at most 3 automatic failovers a day, 600 s apart',
      '  lease: term 1 is HELD, amber (i-0a11ce0000000001) is the holder',
      '  pause: none; verdict of the watch: healthy; failovers within a day: 0',
      '  amber: ready (the holder)',
      '  birch: ready',
      ...[
        'the watch finds it failing',
        'a person asks for a failover',
        'a person asks for a switchover',
      ].map(
        (when) =>
          `If ${when}: it needs approval. Plan: fence amber (i-0a11ce0000000001), then let birch (i-0b0b000000000002) sign for hub-1 in term 2.`,
      ),
      'This does not check the chain, or the stack’s DryRun and ApprovalRequired.',
      '',
    ]);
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
    expect(text).toContain(
      '    lapsed assumes: Clocks are true enough.\n    attested assumes: People tell the truth here.\n',
    );
    expect(text).toContain(
      'If the watch finds it failing: it proceeds automatically. Plan: fence amber',
    );
  });
  test('shows what blocks a verdict and an operator’s request, and why no standby is ready', async () => {
    await enrolled();
    alive([amber, birch]);
    await records().addHistory(hub, { execution: 'one', atMs: now - 60_000 });
    expect(await baton('explain', 'policy', 'hub-1')).toBe(0);
    expect(outcomes()).toEqual(['CoolDown', true, true]);
    expect(printedJson).toMatchObject({ failoversWithinADay: 1, verdict: 'healthy' });
    alive([amber]);
    await baton('explain', 'policy', 'hub-1');
    expect(outcomes()).toEqual(['CoolDown', 'CandidateNotReady', 'CandidateNotReady']);
    expect(printedJson).toMatchObject({
      nodes: [
        { name: 'amber', notReady: null },
        { name: 'birch', notReady: 'its guard is silent' },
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
    expect(text).toContain(
      `  pause: by ${robin}: Upgrade.; verdict of the watch: suspect; failovers within a day: 0\n`,
    );
    expect(text).toContain('If a person asks for a switchover: Paused. ');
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
    expectError({ message: 'explain policy needs a validator', field: 'VALIDATOR' });
    expect(await baton('explain', 'hub-1.t1.x', 'hub-1')).toBe(2);
    expectError({ message: 'explain takes one execution, not hub-1 too' });
    expect(await baton('explain', 'hub-1.t1.x')).toBe(0);
  });
});
