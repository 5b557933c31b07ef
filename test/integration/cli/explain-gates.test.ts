import { describe, expect, test } from 'vitest';
import { executionName } from '../../../core/safety/ids.ts';
import {
  baton,
  enrolled,
  executions,
  hub,
  batonText,
  records,
  set,
  started,
  text,
  printedJson,
  useCli,
  expectError,
} from '../../support/cli/cli-harness.ts';
import { amber, birch, makeReport, robin } from '../../support/core.ts';

useCli();

let sequence = 1;
const keepGuardsAlive = (): void => {
  set({
    onSleep: async () => {
      sequence += 1;
      for (const node of [amber, birch]) {
        await records().writeReport(
          makeReport({ validator: hub, node, sequence, signing: node === amber }),
        );
      }
    },
  });
};

describe('explain gates', () => {
  test('shows each precondition for each kind of request, and starts nothing', async () => {
    await enrolled();
    await records().writeReport(makeReport({ validator: hub, sequence: 0 }));
    keepGuardsAlive();
    await records().pause(hub, { by: robin, reason: 'Upgrade.', atMs: 1 });
    expect(await batonText('explain', 'gates', 'hub-1')).toBe(0);
    expect(text).toMatchSnapshot();
    expect(started).toEqual([]);
  });
  test('as JSON shows which requests would be refused, and why', async () => {
    await enrolled({ policy: { mode: 'watch' } });
    keepGuardsAlive();
    expect(await baton('explain', 'gates', 'hub-1')).toBe(0);
    expect((printedJson['requests'] as { code: string | null }[]).map(({ code }) => code)).toEqual([
      'Watching',
      null,
      null,
    ]);
    expect(
      (printedJson['gates'] as { gate: string }[]).find(({ gate }) => gate === 'mode'),
    ).toMatchObject({
      gate: 'mode',
      node: null,
      seen: 'watch',
      verdicts: ['closed', 'open', 'open'],
    });
  });
  test('shows one precondition for a validator that is not enrolled', async () => {
    await enrolled();
    expect(await baton('explain', 'gates')).toBe(2);
    expectError({ code: 'InputInvalid', field: 'VALIDATOR' });
    expect(await baton('explain', 'gates', 'hub-9')).toBe(2);
  });
});

describe('explain of an execution', () => {
  const name = executionName.parse('hub-1.t1.x');
  const precondition = {
    gate: 'pause',
    node: null,
    seen: 'paused by robin: x',
    required: 'not paused',
    verdict: 'closed',
  };
  const assessed = (output: string): void => {
    executions.set(name, {
      found: { status: 'FAILED' },
      events: [
        { id: 1, type: 'TaskStateEntered', atMs: 1, state: 'Assess' },
        { id: 2, type: 'TaskStateExited', atMs: 2, state: 'Assess', output },
      ],
    });
  };
  test('shows the preconditions that its Assess checked', async () => {
    assessed(
      JSON.stringify({
        decision: 'refused',
        sentence: 'No.',
        gates: [precondition, { ...precondition, gate: 'synced', node: birch, verdict: 'open' }],
      }),
    );
    expect(await batonText('explain', name)).toBe(0);
    expect(text).toMatchSnapshot();
    await baton('explain', name);
    expect(printedJson).toMatchObject({ gates: [precondition, { gate: 'synced' }] });
  });
  test('names the nodes of an enrolled validator', async () => {
    await enrolled();
    assessed(JSON.stringify({ gates: [{ ...precondition, gate: 'synced', node: birch }] }));
    await batonText('explain', name);
    expect(text).toContain('  FAILS   synced birch: ');
  });
  test.each([
    '{"sentence":"An older version."}',
    'half {',
    JSON.stringify({ gates: [{ ...precondition, verdict: 'maybe' }] }),
  ])('shows none if the output of Assess is %s', async (output) => {
    assessed(output);
    await baton('explain', name);
    expect(printedJson).toMatchObject({ gates: null });
  });
});
