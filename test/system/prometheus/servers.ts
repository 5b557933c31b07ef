import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { stringify } from 'yaml';
import { closeServer, freePort, listen } from '../../../local/loopback.ts';
import { startSupervised, stopSupervised } from '../../support/guard/supervised-process.ts';
import { readScrapeExample, rulesFile } from './shipped.ts';

/** Real Prometheus and Alertmanager with the shipped rules, and a receiver, all on loopback. */

export interface DeliveredAlert {
  readonly status: 'firing' | 'resolved';
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

export interface Monitoring {
  /** What the receiver has got from Alertmanager. */
  readonly delivered: readonly DeliveredAlert[];
  /** Calls Prometheus's API. @throws Error unless it reports success. */
  api<Data>(path: string, query?: Record<string, string>): Promise<Data>;
  close(): Promise<void>;
}

/** @param targets the addresses for each job of the manual's example. */
export const startMonitoring = async (
  dir: string,
  targets: Readonly<Record<string, readonly string[]>>,
): Promise<Monitoring> => {
  const delivered: DeliveredAlert[] = [];
  const receiver = createServer((request, response) => {
    void json(request).then((body) => {
      delivered.push(...(body as { alerts: DeliveredAlert[] }).alerts);
      response.end();
    });
  });
  const alertmanager = `127.0.0.1:${await freePort()}`;
  const prometheus = `127.0.0.1:${await freePort()}`;
  const configs = {
    'alertmanager.yaml': {
      route: { receiver: 'test', group_by: ['...'], group_wait: '0s', group_interval: '1s' },
      receivers: [{ name: 'test', webhook_configs: [{ url: await listen(receiver) }] }],
    },
    'prometheus.yaml': {
      global: { scrape_interval: '2s', evaluation_interval: '1s' },
      rule_files: [rulesFile],
      alerting: { alertmanagers: [{ static_configs: [{ targets: [alertmanager] }] }] },
      scrape_configs: readScrapeExample().map(({ job_name }) => ({
        job_name,
        static_configs: [{ targets: targets[job_name] }],
      })),
    },
  };
  for (const [name, config] of Object.entries(configs)) {
    writeFileSync(join(dir, name), stringify(config));
  }
  const processes = [
    startSupervised(dir, 'alertmanager', [
      'prometheus-alertmanager',
      '--config.file=alertmanager.yaml',
      '--storage.path=alertmanager-data',
      `--web.listen-address=${alertmanager}`,
      '--cluster.listen-address=',
    ]),
    startSupervised(dir, 'prometheus', [
      'prometheus',
      '--config.file=prometheus.yaml',
      '--storage.tsdb.path=prometheus-data',
      `--web.listen-address=${prometheus}`,
    ]),
  ];
  return {
    delivered,
    api: async <Data>(path: string, query = {}) => {
      const response = await fetch(
        `http://${prometheus}/api/v1/${path}?${new URLSearchParams(query).toString()}`,
      );
      if (!response.ok) throw new Error(`${JSON.stringify(query)}: ${await response.text()}`);
      return ((await response.json()) as { data: Data }).data;
    },
    close: async () => {
      await Promise.all(processes.map((child) => stopSupervised(child)));
      await closeServer(receiver);
    },
  };
};
