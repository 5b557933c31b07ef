import { describe, expect, test } from 'vitest';
import {
  baton,
  dynamo,
  enrolled,
  hub,
  interruptNow,
  batonText,
  records,
  set,
  stopTable,
  text,
  useCli,
} from '../../support/cli/cli-harness.ts';
import { makeReport, birch as standby } from '../../support/core.ts';

useCli();

/** Runs one step in each wait between refreshes, and interrupts the command after the last. */
const between = (...steps: (() => Promise<unknown>)[]): void => {
  const left = [...steps];
  set({
    onSleep: async () => {
      const step = left.shift();
      if (step) await step();
      else interruptNow();
    },
  });
};
const nothing = async (): Promise<void> => undefined;
const report = (sequence: number, height: number) =>
  records().writeReport(makeReport({ validator: hub, sequence, height }));

describe('status --watch', () => {
  test('without a terminal prints what has changed, and ends when it is interrupted', async () => {
    await enrolled();
    await records().takeWatcher('home', { owner: 'w', plan: '' });
    await records().keepWatcher('home', { owner: 'w', atMs: 1_700_000_000_000 });
    await records().writeReport(makeReport({ validator: hub, node: standby, signing: false }));
    await report(0, 99);
    between(
      nothing,
      () => report(1, 100),
      nothing,
      () => report(2, 101),
    );
    expect(await batonText('status', '--watch')).toBe(0);
    const at = '2023-11-14 22:13:20 UTC';
    expect(text.split('\n').filter((line) => line === at)).toHaveLength(3);
    expect(text).toMatchSnapshot();
  });
  test('as JSON prints one object for each change', async () => {
    await enrolled();
    between(nothing, () => report(1, 100), nothing);
    expect(await baton('status', 'hub-1', '--watch')).toBe(0);
    const objects = text
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(objects.map((object) => Object.keys(object))).toEqual([
      ['frozen', 'validators'],
      ['frozen', 'validators'],
      ['looks'],
    ]);
    expect(objects.at(-1)).toEqual({ looks: 4 });
  });
  test('on a terminal redraws the screen', async () => {
    await enrolled();
    set({ terminal: true });
    between(nothing);
    expect(await batonText('status', 'hub-1', '--watch')).toBe(0);
    const screens = text.split('\u001B[H\u001B[2J');
    expect(screens.length).toBe(3);
    expect(screens[1]).toMatch(/^2023-11-14 22:13:20 UTC.*\nhub-1 .*\n.*birch.*\n$/s);
    expect(screens[2]?.replace(/.*\n$/, '')).toBe(screens[1]);
  });
  test('continues while the table does not respond, and exits with the code of the last refresh', async () => {
    await enrolled();
    const { endpoint } = dynamo;
    between(nothing, stopTable);
    expect(await batonText('status', 'hub-1', '--watch')).toBe(5);
    expect(dynamo.endpoint).not.toBe(endpoint);
    expect(text).toContain('LeaseUnreachable');
    expect(text.split('\n').slice(-3)).toMatchSnapshot();
  });
  test('ends immediately for a validator that is not configured', async () => {
    await enrolled();
    expect(await baton('status', 'hub-9', '--watch')).toBe(2);
  });
});
