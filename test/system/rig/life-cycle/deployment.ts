import { join } from 'node:path';
import {
  realClients,
  rows,
  type Arrangement,
  type RowName,
} from '../../../support/life-cycle/rows.ts';
import { setUpNetwork, type NodeName } from '../net.ts';
import { Workstation } from '../workstation.ts';
import { Machine } from './machine.ts';
import { Operator } from './operator.ts';
import { rigRows, type RigRow } from './rows.ts';
import type { SetUp, SetUpOptions } from './set-up.ts';
import { Terminal } from './terminal.ts';

/** One row of the life cycle on the rig. */
export interface Deployment {
  readonly arrangement: Arrangement;
  /** Otherwise the operator types the single commands. */
  readonly usesProtect: boolean;
  readonly isFake: boolean;
  readonly terminal: Terminal | undefined;
  readonly row: RigRow;
  readonly station: Workstation;
  readonly operator: Operator;
  readonly setUp: SetUp;
  readonly machines: readonly [amber: Machine, ...standbys: Machine[]];
  /** Machines that stay off until the change to active-active. */
  readonly spares: readonly Machine[];
  readonly log: (text: string) => void;
}

type DeploymentOptions = Readonly<Record<'dir' | 'rootfs' | 'group' | 'installation', string>> &
  Pick<SetUpOptions, 'hasThirdNode'>;

/** Starts a row's chain. Its machines are still off, and its account is empty. */
export const startDeployment = async (
  name: RowName,
  options: DeploymentOptions,
  log: (text: string) => void,
): Promise<Deployment> => {
  const { arrangement, chain } = rows[name];
  const row = rigRows[name];
  setUpNetwork();
  const station = new Workstation();
  await station.open(join(options.installation, 'bin', 'baton'));
  const operator = new Operator(station, log);
  const setUp = await row.start({ ...options, operator, log });
  const shared = { ...options, binds: setUp.binds, runsContainers: row.runsContainers, log };
  const create = (node: NodeName): Machine => new Machine({ ...shared, name: node });
  const isAlone = arrangement === 'one-node' || arrangement === 'refused';
  const machines = [create('amber'), ...(isAlone ? [] : [create('birch')])] as const;
  // The set-ups of the other chains know only two machines, so the type leaves cedar out.
  const spares = options.hasThirdNode ? [create('cedar' as NodeName)] : [];
  const usesProtect = arrangement !== 'stash';
  const parts = { station, operator, setUp, machines };
  const terminal = setUp.terminal && new Terminal(setUp.terminal, parts, log);
  const isFake = realClients[chain] === null;
  return { ...parts, spares, arrangement, usesProtect, isFake, terminal, row, log };
};
