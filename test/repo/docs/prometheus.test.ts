import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { validatorMetrics, watcherMetrics } from '../../../cli/commands/watch/metrics.ts';
import { conditionTypes, type ConditionType } from '../../../core/config/health.ts';
import { applyConditions } from '../../../core/health/record.ts';
import { buildInfo } from '../../../core/prometheus.ts';
import { planAlerts } from '../../../core/alerts/health-alerts.ts';
import { guardMetrics } from '../../../guard/reporting/metrics.ts';
import { makeWatched, watchedAtMs } from '../../support/watched.ts';
import {
  page,
  panelQueries,
  rules,
  rulesTestFile,
  variableQueries,
} from '../../system/prometheus/shipped.ts';

/** The manual, the rules and the dashboard agree with the code. No Prometheus runs here. */

const metrics = [buildInfo, ...watcherMetrics, ...validatorMetrics, ...guardMetrics];

test('the manual describes exactly the metrics that exist', () => {
  const rows = [...page.matchAll(/^\| `(baton_\w+)(?:\{[\w,]+\})?` \| (.+) \|$/gm)];
  expect(rows.map(([, name, help]) => ({ name, help }))).toEqual(
    metrics.map(({ name, help }) => ({ name, help })),
  );
});

test('the manual, the rules and the dashboard name only metrics that exist', () => {
  const text = [page, ...rules.map(({ expr }) => expr), ...panelQueries, ...variableQueries];
  const names = new Set(text.join(' ').match(/\bbaton_\w+/g));
  expect([...names].sort()).toEqual(metrics.map(({ name }) => name).sort());
});

test('every alert is in the manual, and has a test', () => {
  const alerts = new Set(rules.map(({ alert }) => alert));
  expect(new Set(page.match(/\bBaton[A-Z]\w+/g))).toEqual(alerts);
  expect(new Set(readFileSync(rulesTestFile, 'utf8').match(/\bBaton[A-Z]\w+/g))).toEqual(alerts);
});

test("the rules treat the same conditions as chain-wide as Baton's own alerts do", () => {
  const isShared = (type: ConditionType): boolean => {
    const conditions = { [type]: { severity: 'critical', message: '', action: '' } };
    const fleet = ['a', 'b'].map((id) => {
      const { config, record } = makeWatched(id);
      return { config, record: applyConditions(record, conditions, watchedAtMs) };
    });
    return planAlerts(fleet, watchedAtMs).length === 1;
  };
  const lists = rules.flatMap(({ expr }) => /type[=!]~"(.+?)"/.exec(expr)?.[1] ?? []);
  const shared = conditionTypes.filter(isShared).sort();
  const withoutOwnRule = shared.filter((type) => type !== 'VantageDown');
  expect(lists.map((list) => list.split('|').sort())).toEqual([shared, withoutOwnRule]);
});
