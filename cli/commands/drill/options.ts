import type { Clock } from '../../../core/safety/time.ts';
import type { OnCall } from '../../../local/aws/server.ts';
import type { Findings } from '../../operations/sandbox/chain.ts';
import type { ScenarioName } from '../../operations/sandbox/scenarios.ts';

/** The options and the result of a drill. */

export interface DrillOptions {
  readonly chain: 'ticker' | 'cometbft';
  readonly scenario: ScenarioName;
  readonly guarded: boolean;
  readonly keep: boolean;
  /** The template that `sam build` wrote, to run the built code. Null runs the working tree. */
  readonly built: string | null;
  /** Checks every call to a service before it is served. */
  readonly onCall?: OnCall;
  /** The guard's entry file, to run a different build of it. */
  readonly guardMain?: string;
  /** Use Baton's default timing and `policy.maxLag` instead of the drill's own. */
  readonly defaults?: boolean;
  readonly clock: Clock;
  /**
   * Shows the drill as a web page. `open` receives its URL at the start. `stay` receives the
   * result, and the page stays up until it resolves.
   */
  readonly web?: {
    readonly open: (url: string) => void;
    /** Awaited before the fault is injected. */
    readonly healthy?: () => Promise<void>;
    readonly stay: (message: string) => Promise<void>;
  };
  /** Prompts the user for approval. If null, the drill's scripted approver decides. */
  readonly ask: ((question: string) => Promise<boolean>) | null;
  /** Deploys with Slack. The user decides there, and nothing is scripted. */
  readonly slack?: {
    /** Receives the URL of the page. */
    readonly page: (url: string) => void;
    /** After the end, the page stays up until this resolves. */
    readonly until: () => Promise<void>;
  };
  /** Receives each progress message, with the milliseconds since the drill began. */
  readonly report: (message: string, atMs: number) => void;
}

export interface DrillResult {
  readonly ok: boolean;
  readonly signedTwice: boolean;
  readonly scenario: string;
  readonly chain: string;
  readonly end: string;
  readonly expectedEnd: string;
  readonly findings: Findings;
  /**
   * From the start of the execution (the verdict or the request) to the new holder's first
   * signature. Null if no new holder signed.
   */
  readonly verdictToSignatureMs: number | null;
  readonly faultToVerdictMs: number | null;
  /** The time without a signature, as `baton history` shows it. Null if there was no outage. */
  readonly downMs: number | null;
  readonly totalMs: number;
  readonly called: number;
  readonly sentence: string;
}
