import type { TaskReply } from '../../../../local/asl/tokens.ts';
import type { Caller, Request } from './network.ts';
import type { ServiceName } from '../faults/service-outages.ts';

/**
 * AWS's latencies and quotas, for a benchmark. Without it every call takes a random few
 * milliseconds, and is throttled only as a fault.
 */
export interface CloudTiming {
  /** One way to or from the service. Undefined keeps the random latency. */
  getHopMs(service: ServiceName): number | undefined;
  /** Calls `send` once the service's quota admits the request. */
  request(caller: Caller, request: Request, send: () => Promise<unknown>): Promise<unknown>;
  /** Calls `run` once the function has a sandbox. */
  invoke(name: string, run: () => Promise<TaskReply>): Promise<TaskReply>;
  /** Resolves when Step Functions begins an execution's next task. */
  awaitTransition(): Promise<void>;
  /** From SendCommand until the agent begins. */
  readonly commandBeginsMs: number;
}
