import { describe, expect, test } from 'vitest';
import { commands } from './commands.ts';
import { steps } from './excursion-steps.ts';
import { addCounts, type CommandCounts } from './operator.ts';
import { isExcursion, runOperator } from './run.ts';

describe('operator runs', () => {
  test('replay exactly, also with real files and containers', async () => {
    const lines: string[] = [];
    const isCovered = () =>
      lines.some((line) => /export-key .*: accepted/.test(line)) &&
      lines.some((line) => line.includes('"kind":"systemd"'));
    for (let seed = 1; seed <= 20 && !isCovered(); seed += 1) {
      const [first, second] = [await runOperator(seed), await runOperator(seed)];
      expect(second.lines).toEqual(first.lines);
      expect(second.hash).toBe(first.hash);
      lines.push(...first.lines);
    }
    expect(isCovered()).toBe(true);
  }, 120_000);

  test('get every command accepted, and never have two signers', async () => {
    const names = [
      ...commands.map(({ name }) => name).filter((name) => name !== 'apply'),
      ...['enrol', 'change', 'key change', 'second id'].map((variant) => `apply (${variant})`),
    ];
    const counts: CommandCounts = {};
    const neverAccepted = () => names.filter((name) => !counts[name]?.accepted);
    for (let seed = 1; seed <= 200 && neverAccepted().length > 0; seed += 1) {
      const outcome = await runOperator(seed);
      expect(outcome.violations, `seed ${seed}`).toEqual([]);
      addCounts(counts, outcome.commands);
    }
    expect(neverAccepted()).toEqual([]);
  }, 300_000);

  test('take every step out of Baton and back, with one signer at most', async () => {
    let neverTaken = steps.map(({ name }) => `Step: ${name}.`);
    for (let seed = 1; seed <= 150 && neverTaken.length > 0; seed += 1) {
      if (!isExcursion(seed)) continue;
      const { violations, liveness, lines } = await runOperator(seed);
      expect(violations, `seed ${seed}`).toEqual([]);
      expect(liveness).toMatchObject([{ result: 'recovered' }]);
      neverTaken = neverTaken.filter((step) => !lines.some((line) => line.endsWith(step)));
    }
    expect(neverTaken).toEqual([]);
  }, 120_000);
});
