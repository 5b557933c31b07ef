import type { z } from 'zod';
import type { fleetJson } from '../../../cli/commands/status/json.ts';
import type { TopicMessage } from '../pages.ts';
import type { DutyMeter } from './budgets.ts';
import type { Arrangement } from './rows.ts';

/** One validator while a test leads it through its life, on the rig or in the simulator. */

export type FleetStatus = z.infer<typeof fleetJson>;

export type MachineEvent =
  | 'crash'
  /** The client ends, and every start fails until `repair`. */
  | 'break'
  | 'repair'
  | 'hang'
  | 'kill if hung'
  | 'cut power'
  | 'restore power';

/** The machines, the chain and the operator's terminal. Nodes are given by name. */
export interface Environment {
  readonly nodes: readonly [holder: string, ...standbys: string[]];
  /** Absent where the witness sees no steady series of duties. */
  readonly meter?: DutyMeter | undefined;
  /** Every message of the stack so far. */
  listMessages(): readonly TopicMessage[];
  /** Lets time pass until `check` no longer throws. @throws its last error after a time limit. */
  eventually<T>(check: () => T | Promise<T>, pauseMs?: number): Promise<T>;
  /** Waits for a new duty. @returns the nodes that signed it, or none if the chain lacks it. */
  findSigners(): Promise<string[]>;
  /** What the chain would punish, since it began. */
  countConflicts(): Promise<number>;
  /** Starts a second client with the plain key of this node, which goes on signing. */
  signTwice(holder: string): Promise<unknown>;
  cause(event: MachineEvent, node: string): Promise<unknown>;
  /** Makes the chain accept new keys of this node, where each has its own. */
  registerKeys(node: string): Promise<unknown>;
  watch(): Promise<void>;
  handOver(): Promise<void>;
  goBack(holder: string): Promise<void>;
  readStatus(): Promise<FleetStatus>;
  /** @param meanwhile runs while the command waits for the move. */
  requestMove(kind: 'switchover' | 'failover', meanwhile: () => Promise<void>): Promise<unknown>;
  approve(plan: string): Promise<unknown>;
  readmit(node: string): Promise<unknown>;
  setMember(subcommand: 'add' | 'remove', node: string): Promise<unknown>;
}

/** What should be true now. */
export interface Life {
  readonly arrangement: Arrangement;
  readonly environment: Environment;
  stage: 'watched' | 'protected' | 'left';
  /** Of active-active members, the one that the faults hit. */
  holder: string;
  signers: readonly string[];
  /** The node without power. */
  lost: string | null;
  /** How many messages there were when the current step began. */
  knownMessages: number;
}

export const beginLife = (arrangement: Arrangement, environment: Environment): Life => {
  const [holder] = environment.nodes;
  const start = {
    stage: 'watched',
    holder,
    signers: [holder],
    lost: null,
    knownMessages: 0,
  } as const;
  return { arrangement, environment, ...start };
};

export const listNewMessages = ({ environment, knownMessages }: Life): TopicMessage[] =>
  environment.listMessages().slice(knownMessages);
