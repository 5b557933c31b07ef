import { chmodSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { replaceDurably } from '../../adapters/os/durable.ts';
import type { UnitLaunch } from '../../chains/hand-over.ts';
import { BatonError } from '../../core/errors.ts';
import type { Lease } from '../../core/safety/lease.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import type { Clock } from '../../core/safety/time.ts';
import type { GuardConfig } from '../config.ts';

/** What the hand-over and the hand-back need from their machine. Tests pass a fake. */
export interface NodeMachine {
  readonly config: GuardConfig;
  readonly clock: Clock;
  readonly print: (line: string) => void;
  /** @throws BatonError SetupFailed if it fails. */
  readonly systemctl: (...args: readonly string[]) => Promise<void>;
  readonly property: (unit: string, name: string) => Promise<string>;
  /** Stops the validator and its container. @throws unless that is verified. */
  readonly stopValidator: () => Promise<void>;
  readonly launch: () => Promise<UnitLaunch>;
  readonly findUid: (user: string) => Promise<number | null>;
  /** A consistent read. */
  readonly readLease: () => Promise<Lease | undefined>;
  readonly readReport: () => Promise<NodeReport | undefined>;
  /** /etc/systemd/system */
  readonly unitFolder: string;
  /** The text of the drop-in that this release's installer staged. */
  readonly readDropIn: () => string;
}

export interface HandOptions {
  readonly keyFiles: readonly string[];
  /** CometBFT: another signer's state file, and the node's home. */
  readonly state?: string | undefined;
  readonly home?: string | undefined;
}

export const getGuardUnit = ({ validator }: GuardConfig): string =>
  `baton-guard@${validator}.service`;

export const refuse = (message: string, fix: string): BatonError =>
  new BatonError('GuardRefused', `${message}. Nothing was changed`, { fix });

export const isRunning = async ({ property }: NodeMachine, unit: string): Promise<boolean> =>
  !['inactive', 'failed'].includes(await property(unit, 'ActiveState'));

export type DropIn = 'baton.conf' | 'baton-socket.conf';

const getDropInFolder = ({ unitFolder, config }: NodeMachine): string =>
  join(unitFolder, `${config.unit}.d`);

export const writeDropIn = (machine: NodeMachine, name: DropIn, text: string): void => {
  const file = join(getDropInFolder(machine), name);
  mkdirSync(getDropInFolder(machine), { recursive: true, mode: 0o755 });
  replaceDurably({ file, temporary: `${file}.new`, text, description: file });
  chmodSync(file, 0o644);
};

export const removeDropIn = (machine: NodeMachine, name: DropIn): void => {
  rmSync(join(getDropInFolder(machine), name), { force: true });
};
