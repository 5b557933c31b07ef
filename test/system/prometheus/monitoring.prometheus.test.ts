import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { stringify } from 'yaml';
import { systemClock } from '../../../adapters/os/clock.ts';
import { programFile } from '../../../adapters/os/installation.ts';
import type { DrillNode } from '../../../cli/operations/sandbox/chain.ts';
import { validator } from '../../../cli/operations/sandbox/enrol.ts';
import { scenarios } from '../../../cli/operations/sandbox/scenarios.ts';
import { guardUnit, startWorld, type World } from '../../../cli/operations/sandbox/world.ts';
import { startServer } from '../../../cli/commands/watch/server.ts';
import { gaugeDescriptions } from '../../../core/health/reading.ts';
import { formatMetrics, metricsContentType } from '../../../core/prometheus.ts';
import { guardMetrics, type GuardStatus } from '../../../guard/reporting/metrics.ts';
import { freePort } from '../../../local/loopback.ts';
import { startSupervised, stopSupervised } from '../../support/guard/supervised-process.ts';
import { tempDirForFile } from '../../support/temp-dir.ts';
import { makeEveryState, makeWatched, makeWatchView } from '../../support/watched.ts';
import { startMonitoring, type Monitoring } from './servers.ts';
import {
  exampleConfig,
  page,
  panelQueries,
  rulesFile,
  rulesTestFile,
  variableQueries,
} from './shipped.ts';

const dir = tempDirForFile('prometheus-');

const promtool = (args: readonly string[], input = ''): void => {
  const { status, stdout, stderr, error } = spawnSync('promtool', args, {
    input,
    encoding: 'utf8',
  });
  if (error) throw error;
  expect(status, stdout + stderr).toBe(0);
};

test("promtool accepts the manual's configuration, and the rules pass their tests", () => {
  writeFileSync(join(dir, 'example.yaml'), exampleConfig);
  copyFileSync(rulesFile, join(dir, 'baton-rules.yaml'));
  promtool(['check', 'config', join(dir, 'example.yaml')]);
  promtool(['test', 'rules', rulesTestFile]);
});

// The tests run in order, on one CometBFT chain with two guards and a `baton watch` process.
describe('with real Prometheus and Alertmanager', () => {
  const cleanups: (() => Promise<void>)[] = [];
  const addresses = { watch: '', everyMetric: '', companions: '', amber: '', birch: '' };
  let world: World;
  let monitoring: Monitoring;

  /** As an operator would: edit the guard's file, and restart the guard. */
  const enableListener = async ({ sandbox }: DrillNode): Promise<string> => {
    const listen = await freePort();
    const file = join('etc', 'baton', `${validator}.json`);
    const config = JSON.parse(readFileSync(join(sandbox.root, file), 'utf8')) as object;
    sandbox.write(file, JSON.stringify({ ...config, listen }), 0o600);
    await sandbox.systemctl('stop', guardUnit);
    await sandbox.systemctl('start', guardUnit);
    return `127.0.0.1:${listen}`;
  };

  const startWatch = async (): Promise<string> => {
    const { config: chain, vantages } = world.chain;
    const validators = [{ id: validator, chain, vantages, timing: { probeMs: 2_000 } }];
    writeFileSync(join(dir, 'validators.yaml'), stringify({ version: 1, validators }));
    const port = String(await freePort());
    const baton = [process.execPath, programFile('cli/baton.ts')];
    const watch = startSupervised(dir, 'watch', [
      ...baton,
      'watch',
      '--no-state',
      '--listen',
      port,
    ]);
    cleanups.push(() => stopSupervised(watch));
    return `127.0.0.1:${port}`;
  };

  /** No single chain reports every gauge, so a second watcher serves made-up validators. */
  const serveEveryMetric = async (): Promise<string> => {
    const gauges = Object.fromEntries(Object.keys(gaugeDescriptions).map((name) => [name, 1]));
    const chain = { kind: 'cometbft', chainId: 'quote" backslash\\ newline\n' };
    const server = await startServer({
      listen: { host: '127.0.0.1', port: 0 },
      getView: () => {
        const atMs = systemClock.epochMs();
        const full = makeWatched('full', { atMs, reading: { gauges } });
        const escaped = makeWatched('escaped', { atMs, config: { chain } });
        return makeWatchView([full, escaped, ...makeEveryState(atMs)], atMs);
      },
    });
    cleanups.push(() => server.close());
    return new URL(server.url).host;
  };

  /** The chain's guards have no companion service, so a made-up guard serves those metrics. */
  const serveCompanionMetrics = async (): Promise<string> => {
    const subject: GuardStatus = {
      maySign: true,
      term: 1,
      readMs: systemClock.epochMs(),
      health: { synced: true, height: 1, distress: null },
      isRefusing: false,
      companions: [{ unit: 'feeder.service', shouldRun: true, isRunning: true, problem: null }],
    };
    const labels = { validator: 'full', chain: 'made-up', node: 'i-0', custody: 'release' };
    const text = formatMetrics(guardMetrics, [{ subject, labels }]);
    const server = createServer((_, response) => {
      response.writeHead(200, { 'content-type': metricsContentType }).end(text);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    cleanups.push(async () => {
      server.close().closeAllConnections();
      await once(server, 'close');
    });
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  };

  const get = (address: string, path: string): Promise<Response> =>
    fetch(`http://${address}${path}`);
  const getHolderStatuses = (): Promise<number[]> =>
    Promise.all(
      [addresses.amber, addresses.birch].map(async (guard) => (await get(guard, '/holder')).status),
    );
  const query = async (expression: string): Promise<number[]> => {
    const { result } = await monitoring.api<{ result: { value: [number, string] }[] }>('query', {
      query: expression,
    });
    return result.map(({ value }) => Number(value[1]));
  };
  const expectSoon = (expression: string) => expect.poll(() => query(expression));
  const signedVotes = `baton_duties_total{validator="${validator}", duty="vote", outcome="done"}`;

  beforeAll(async () => {
    world = await startWorld({
      clock: systemClock,
      chain: 'cometbft',
      scenario: scenarios.cutoff,
      defaults: true,
      guarded: true,
      keep: false,
      built: null,
      withSlack: false,
      progress: () => undefined,
      onClose: (close) => cleanups.push(close),
    });
    addresses.amber = await enableListener(world.amber);
    addresses.birch = await enableListener(world.birch);
    const height = await world.chain.head();
    await vi.waitUntil(() => world.chain.firstSignedAbove(height), { timeout: 120_000 });
    addresses.watch = await startWatch();
    addresses.everyMetric = await serveEveryMetric();
    addresses.companions = await serveCompanionMetrics();
    monitoring = await startMonitoring(dir, {
      'baton-watch': [addresses.watch, addresses.everyMetric],
      'baton-guard': [addresses.amber, addresses.birch, addresses.companions],
    });
    cleanups.push(() => monitoring.close());
  });
  afterAll(async () => {
    for (const cleanup of cleanups.toReversed()) await cleanup();
  });

  test('Prometheus sees the validator sign, and exactly one guard that may sign', async () => {
    await expectSoon('up').toEqual([1, 1, 1, 1, 1]);
    await expectSoon(`baton_validator_verdict{validator="${validator}", state="healthy"}`).toEqual([
      1,
    ]);
    await expectSoon(`${signedVotes} > 0`).toHaveLength(1);
    await expectSoon(`baton_guard_may_sign{node="${world.amber.id}"}`).toEqual([1]);
    await expectSoon(`baton_guard_may_sign{node="${world.birch.id}"}`).toEqual([0]);
    await expect.poll(getHolderStatuses).toEqual([200, 503]);
    expect((await get(addresses.watch, '/healthz')).status).toBe(200);
  });

  test('promtool accepts the metrics of the watchers and the guards', async () => {
    for (const address of Object.values(addresses)) {
      promtool(['check', 'metrics'], await (await get(address, '/metrics')).text());
    }
  });

  test('each metric has the labels that the manual gives it', async () => {
    const common = ['__name__', 'job', 'instance', 'validator', 'chain', 'node', 'custody'];
    const series = await monitoring.api<Record<string, string>[]>('series', {
      'match[]': '{__name__=~"baton_.+"}',
    });
    const found = series.map((labels) => {
      const own = Object.keys(labels).filter((label) => !common.includes(label));
      return `${labels['__name__']}${own.length > 0 ? `{${own.sort().join(',')}}` : ''}`;
    });
    expect(new Set(found)).toEqual(new Set(page.match(/(?<=^\| `)baton_[^`]+/gm)));
  });

  test('every query of the dashboard returns data', async () => {
    const selectAll = (text: string): string => text.replaceAll(/\$(?:chain|validator)\b/g, '.*');
    expect(panelQueries.length).toBeGreaterThan(20);
    for (const expression of panelQueries) {
      await expect
        .poll(() => query(selectAll(expression)), { message: expression })
        .not.toEqual([]);
    }
    for (const variable of variableQueries) {
      const [, selector = '', label] = /^label_values\((.+), (\w+)\)$/.exec(variable) ?? [];
      const match = { 'match[]': selectAll(selector) };
      expect(await monitoring.api(`label/${label}/values`, match)).not.toEqual([]);
    }
  });

  test('the holder signs and responds during a flood of slow connections', async () => {
    const port = Number(addresses.amber.split(':')[1]);
    const height = await world.chain.head();
    const sockets = Array.from({ length: 300 }, () => connect(port, '127.0.0.1'));
    for (const socket of sockets) socket.on('error', () => undefined).write('GET /holder HT');
    await expect.poll(getHolderStatuses).toEqual([200, 503]);
    await expect.poll(() => world.chain.firstSignedAbove(height + 2)).not.toBeNull();
    for (const socket of sockets) socket.destroy();
  });

  test('a holder without AWS fails /holder, and Alertmanager delivers the alert and its end', async () => {
    const findAlert = () =>
      monitoring.delivered.findLast(
        ({ labels }) => labels['validator'] === validator && labels['type'] === 'NotSigning',
      );
    expect(findAlert()?.status).not.toBe('firing');
    world.amber.sandbox.cut();
    await expect.poll(getHolderStatuses).toEqual([503, 503]);
    await expect.poll(findAlert).toMatchObject({
      status: 'firing',
      labels: { alertname: 'BatonValidatorCondition', severity: 'critical' },
      annotations: { summary: `${validator}: NotSigning` },
    });
    await expectSoon(`baton_would_fail_over{validator="${validator}"}`).toEqual([1]);
    await expectSoon(`ALERTS{alertname="BatonNoHolder", validator="${validator}"}`).toEqual([1]);

    world.amber.sandbox.heal();
    await expect.poll(getHolderStatuses).toEqual([200, 503]);
    await expect.poll(findAlert).toMatchObject({ status: 'resolved' });
  });
});
