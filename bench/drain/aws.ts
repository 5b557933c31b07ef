import type { TaskReply } from '../../local/asl/tokens.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { CloudTiming } from '../../test/safety/sim/cloud/cloud-timing.ts';
import { namedError, type Caller, type Request } from '../../test/safety/sim/cloud/network.ts';
import type { Prng } from '../../test/safety/sim/prng.ts';
import type { Scheduler } from '../../test/safety/sim/scheduler.ts';
import type { ServiceName } from '../../test/safety/sim/faults/service-outages.ts';
import { awsLatencies } from '../failover/profile.ts';

/** AWS on the simulator's clock: the latencies of bench:failover, default quotas and cold starts. */

const latenciesMs: Partial<Record<ServiceName, number>> = {
  dynamo: awsLatencies.DynamoDB.ms,
  sfn: awsLatencies.SFN.ms,
  ssm: awsLatencies.SSM.ms,
  kms: awsLatencies.KMS.ms,
  ec2: awsLatencies.EC2.ms,
  sns: awsLatencies.SNS.ms,
};

/** Token buckets, by action or else by service. Where Regions differ, these are the lower values. */
const quotas: Readonly<Record<string, { readonly burst: number; readonly perSecond: number }>> = {
  // "Quotas" in the Step Functions Developer Guide.
  StateTransition: { burst: 800, perSecond: 500 },
  StartExecution: { burst: 800, perSecond: 150 },
  DescribeExecution: { burst: 250, perSecond: 10 },
  ListExecutions: { burst: 100, perSecond: 2 },
  // "Request quotas" in the KMS Developer Guide.
  CreateGrant: { burst: 50, perSecond: 50 },
  kms: { burst: 5_500, perSecond: 5_500 },
  // Assumed: the requests of one DynamoDB partition, and low rates for SNS and SSM.
  dynamo: { burst: 3_000, perSecond: 3_000 },
  UpdateItem: { burst: 1_000, perSecond: 500 },
  PutItem: { burst: 1_000, perSecond: 500 },
  sns: { burst: 30, perSecond: 30 },
  SendCommand: { burst: 5, perSecond: 5 },
  ssm: { burst: 10, perSecond: 10 },
};

/** A task and the choices after it. */
const transitionsPerTask = 3;
/** The simulator itself takes this long on average to invoke a function. */
const invocationMs = 15;
/** About the largest saving that bench:warm has measured. */
export const coldStartMs = 1_300;
/** The functions that the stack keeps warm have one sandbox each. */
const keptWarm = [
  'Assess',
  'RequestApproval',
  'TakeTerm',
  'Fence',
  'ReleaseKey',
  'Verify',
  'Settle',
];
const maxConcurrency = 1_000;
/** The SDK's standard retries after throttling, with full jitter. */
const sdkAttempts = 3;
const backoffMs = 500;

export class AwsTiming implements CloudTiming {
  readonly commandBeginsMs = awsLatencies.commandBegins.ms;
  /** How often each quota refused a request. */
  readonly throttled: Record<string, number> = {};
  coldStarts = 0;
  readonly #scheduler: Scheduler;
  readonly #random: Prng;
  readonly #buckets = new Map<string, { tokens: number; atMs: number }>();
  readonly #idleSandboxes = new Map(keptWarm.map((name) => [name, 1]));
  #running = 0;

  constructor(scheduler: Scheduler, random: Prng) {
    this.#scheduler = scheduler;
    this.#random = random;
  }

  #sleep(lengthMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.#scheduler.after(lengthMs, 'aws', resolve);
    });
  }

  #admit(name: string, count = 1): boolean {
    const quota = quotas[name];
    if (!quota) return true;
    const { nowMs } = this.#scheduler;
    const { tokens = quota.burst, atMs = nowMs } = this.#buckets.get(name) ?? {};
    const available = Math.min(quota.burst, tokens + ((nowMs - atMs) * quota.perSecond) / 1_000);
    const isAdmitted = available >= count;
    this.#buckets.set(name, { tokens: isAdmitted ? available - count : available, atMs: nowMs });
    if (!isAdmitted) this.throttled[name] = (this.throttled[name] ?? 0) + 1;
    return isAdmitted;
  }

  getHopMs(service: ServiceName): number | undefined {
    const latencyMs = latenciesMs[service];
    return latencyMs === undefined ? undefined : latencyMs / 2;
  }

  async request(caller: Caller, request: Request, send: () => Promise<unknown>): Promise<unknown> {
    const { service, site, signal } = request;
    const [action = ''] = site.split(' ');
    const attempts = service === 'dynamo' && caller.actor.startsWith('guard ') ? 1 : sdkAttempts;
    for (let attempt = 1; !this.#admit(action in quotas ? action : service); attempt += 1) {
      await caller.proc.clock.sleep(durationMs(latenciesMs[service] ?? 0), signal);
      if (attempt === attempts) throw namedError('ThrottlingException');
      const delayMs = this.#random.between(0, backoffMs * 2 ** (attempt - 1));
      await caller.proc.clock.sleep(durationMs(delayMs), signal);
    }
    return send();
  }

  async invoke(name: string, run: () => Promise<TaskReply>): Promise<TaskReply> {
    if (this.#running >= maxConcurrency) {
      return { ok: false, error: 'Lambda.TooManyRequestsException', cause: '{}' };
    }
    this.#running += 1;
    const idle = this.#idleSandboxes.get(name) ?? 0;
    this.#idleSandboxes.set(name, Math.max(0, idle - 1));
    if (idle === 0) {
      this.coldStarts += 1;
      await this.#sleep(coldStartMs);
    }
    const reply = await run();
    this.#running -= 1;
    this.#idleSandboxes.set(name, (this.#idleSandboxes.get(name) ?? 0) + 1);
    return reply;
  }

  async awaitTransition(): Promise<void> {
    do await this.#sleep(awsLatencies.betweenTasks.ms - invocationMs);
    while (!this.#admit('StateTransition', transitionsPerTask));
  }
}
