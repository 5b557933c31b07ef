import type { Watermark } from '../../../../core/safety/watermark.ts';
import type { DutyMeter } from '../../../support/life-cycle/budgets.ts';
import type { OwnStepName, StepName } from '../../../support/life-cycle/steps.ts';
import type { NodeName } from '../net.ts';
import type { Machine } from './machine.ts';
import type { Operator } from './operator.ts';
import type { TerminalScript } from './terminal.ts';

/** What differs between the rows of the life cycle: a chain, a client, and their guide's steps. */

export interface SetUpOptions {
  /** A scratch folder. */
  readonly dir: string;
  /** The folder in which the package is installed. */
  readonly installation: string;
  /** The chain also needs a node for cedar. */
  readonly hasThirdNode: boolean;
  readonly operator: Operator;
  readonly log: (text: string) => void;
}

/** On a busy machine. The clients have next to no data to load. */
export const rigPace = { stopMs: 5_000, startMs: 15_000, powerMs: 30_000, commandMs: 30_000 };

/** Judges from the chain and the clients, without asking Baton. */
export interface Witness {
  readonly meter?: DutyMeter;
  /** Waits for a new duty. @returns the machines that signed it, or none if the chain lacks it. */
  findSigners(machines: readonly Machine[]): Promise<NodeName[]>;
  /** What the chain would punish, since it began. */
  countConflicts(): Promise<number>;
}

export interface StepSite {
  readonly machines: readonly Machine[];
  readonly holder: Machine;
  /** Types a command that requests a term in place, and has that approved. */
  readonly typeAndApprove: (line: string) => Promise<unknown>;
  /** Keeps Baton from asking for a failover, until the holder has recovered from this event. */
  readonly whilePaused: (event: () => Promise<unknown>) => Promise<void>;
  /** Records a missed target, which does not keep the later steps from running. */
  readonly addFault: (fault: string) => void;
}

/** A step of only some rows, which moves no key. */
export interface OwnStep {
  readonly name: OwnStepName;
  /** By default it comes before the first fault. */
  readonly before?: StepName;
  readonly make: (site: StepSite) => Promise<unknown>;
}

export interface ObservedStep {
  readonly name: StepName | OwnStepName;
  readonly machines: readonly Machine[];
  /** The holder when the step begins. */
  readonly holder: Machine;
  /** Takes the step. @returns the holder afterwards. */
  readonly take: () => Promise<Machine>;
  /** The starting watermark of the present term. */
  readonly readWatermark: () => Promise<Watermark>;
}

export interface SetUp extends Witness {
  readonly validator: string;
  readonly unit: string;
  /** The first word of the client's command line. */
  readonly program: string;
  /** A file without which the client cannot start, if that is not its program. */
  readonly vitalFile?: string;
  /** The host's files, and their paths on the machines. */
  readonly binds: readonly (readonly [from: string, to: string])[];
  /** What follows `baton seal VALIDATOR`, in a row with the single commands. */
  readonly sealFlags?: string;
  /** Baton can neither compare the key, nor see on the chain that it has fallen silent. */
  readonly isDaemon?: boolean;
  readonly ownSteps?: readonly OwnStep[];
  /** One operator answers Baton's questions, and gets no files from `writeFiles`. */
  readonly terminal?: TerminalScript;
  /** Measures each step from the hand-over until the way back. @returns its faults. */
  observe?(step: ObservedStep): Promise<string[]>;
  /** Writes validators.yaml and the guards' files, and any key that `sealFlags` names. */
  writeFiles?(): void | Promise<void>;
  /** Installs the client as it runs before Baton. Only amber has the key. */
  installClient(machine: Machine): Promise<void>;
  /** Waits until the client's record on the chain no longer shows that it has joined late. */
  beforeWatch?(): Promise<void>;
  /** What the guide asks for on a machine once it has its guard. */
  afterGuard?(machine: Machine): Promise<void>;
  /** What the guide asks for on amber just before the hand-over command. */
  beforeHandOver?(amber: Machine): Promise<void>;
  /** Only where each node has keys of its own: makes the chain accept this one's. */
  registerKeys?(machine: Machine): Promise<void>;
  /** Ends the lease, and starts the holder's client with the key of the recovery copy. */
  goBack(holder: Machine, recovered: string): Promise<void>;
  /** The witness's control: starts a second client with the holder's plain key. */
  signTwice(holder: Machine, machines: readonly Machine[]): Promise<unknown>;
}

/** The arguments with which pgrep and pkill find the client. */
export const matchClient = ({ program }: SetUp): string => `-f '^${program}( |$)'`;
