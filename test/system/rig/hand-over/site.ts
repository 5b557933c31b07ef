import { readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import type { ChainConfig } from '../../../../core/config/config.ts';
import { validatorId } from '../../../../core/safety/ids.ts';
import { ledgerAddress, type NodeName } from '../net.ts';
import type { RigNode } from '../node.ts';
import { timelineFile, type Timeline } from './clients/timeline.ts';

/** A site is what an operator has before Baton: a chain, a validator on amber, a standby on birch. */

export const validator = validatorId.parse('pool-1');
export const paths = { keyDir: `/run/baton/${validator}`, stateDir: `/var/lib/baton/${validator}` };
export const unit = 'client.service';
export const unitFile = `/etc/systemd/system/${unit}`;
export const clientLog = '/var/log/client.log';

/** The text of files, by path. */
export type Settings = Readonly<Record<string, string>>;

export interface Site {
  /** The host's programs, and their paths on the machines. */
  readonly programs: readonly (readonly [from: string, to: string])[];
  readonly settings: Settings;
  /** What the operator changes before the hand-over. The standby has it from the start. */
  readonly edits: Settings;
  /** Edits with which the hand-over must be refused. */
  readonly wrongEdits?: readonly Settings[];
  /** For the guard's file, where the installer asks for it. */
  readonly launches?: 'processes';
  readonly handOverFlags?: string;
  /** The key's files on amber. */
  readonly keyFiles: readonly string[];
  /** The key in the form that is sealed. */
  readonly key: string | Buffer;
  /** What the running client rewrites. Only its owner and mode are compared. */
  readonly signState?: RegExp;
  /** What the running client creates and deletes. */
  readonly scratch?: RegExp;
  /** Adds the client's user and data. Only amber gets the key. */
  setUp(node: RigNode): Promise<void>;
  getGuardChain(name: NodeName): ChainConfig;
  readHead(): Promise<number>;
  /** The duties that this machine's client has signed, or has had signed. */
  listDuties(node: RigNode): string[];
  /** The double signatures that a real chain has recorded. */
  countEvidence?(): Promise<number>;
  /** The last duty in the client's own sign state. */
  readSignState?(node: RigNode): number;
  /** Only where each node keeps keys of its own: makes the chain accept birch's. */
  registerStandby?(nodes: readonly RigNode[]): void;
}

export interface SiteOptions {
  /** A scratch folder. */
  readonly dir: string;
  /** The executable of clients/main.ts. */
  readonly fakeClient: string;
}

export const formatUnit = (...service: string[]): string => `[Unit]
StartLimitIntervalSec=0

[Service]
${service.join('\n')}
Restart=always
RestartSec=1
StandardOutput=append:${clientLog}

[Install]
WantedBy=multi-user.target
`;

export const readFile = (node: RigNode, path: string): string =>
  readFileSync(join(node.root, path), 'utf8');

export const listLoggedDuties = (node: RigNode, pattern = /^signed (\S+)\n/gm): string[] =>
  [...readFile(node, clientLog).matchAll(pattern)].map(([, duty = '']) => duty);

/** The chain is already a few hundred blocks old. */
export const startTimeline = (): Timeline => ({ genesisMs: Date.now() - 30_000 });

export const writeTimeline = (node: RigNode, timeline: Timeline): void => {
  node.write(`${timelineFile}.new`, JSON.stringify(timeline));
  renameSync(join(node.root, `${timelineFile}.new`), join(node.root, timelineFile));
};

/** How a machine reaches a server on the test's loopback. */
export const toMachineUrl = (url: string): string => url.replace('127.0.0.1', ledgerAddress);

export const beaconUrl = 'http://127.0.0.1:3500';

/** The guard accepts a beacon node only on its own machine. */
export const forwardBeacon = async (node: RigNode, url: string): Promise<void> => {
  node.write(
    '/etc/systemd/system/beacon.socket',
    `[Socket]\nListenStream=${new URL(beaconUrl).host}\n[Install]\nWantedBy=sockets.target\n`,
  );
  node.write(
    '/etc/systemd/system/beacon.service',
    `[Service]\nExecStart=/lib/systemd/systemd-socket-proxyd ${new URL(toMachineUrl(url)).host}\n`,
  );
  await node.must('systemctl enable --now beacon.socket');
};
