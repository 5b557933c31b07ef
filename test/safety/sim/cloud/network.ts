import { ServiceError } from '../../../../local/aws/server.ts';
import type { CloudTiming } from './cloud-timing.ts';
import type { Faults, SiteKind } from '../faults/faults.ts';
import type { Proc } from '../node/proc.ts';
import type { Prng } from '../prng.ts';
import type { Scheduler } from '../scheduler.ts';
import { ServiceOutages, type ServiceName } from '../faults/service-outages.ts';

/**
 * The network between a process and a service, with everything that can happen to a request and its
 * response.
 */

export interface Caller {
  readonly proc: Proc;
  /** The prefix of each fault site's name: a function, `guard amber` or `person`. */
  readonly actor: string;
  readonly arn: string;
  /** How long the client waits for a response, including its own retries. */
  readonly timeoutMs: number;
  /** Whether requests get out, and whether responses get back. */
  readonly line: (service: ServiceName) => { readonly out: boolean; readonly back: boolean };
}

/** What the service does. `staleMs` is the age of the state that a stale read may see. */
export type Effect = (staleMs: number) => unknown;

export interface Request {
  readonly service: ServiceName;
  readonly site: string;
  readonly kind: SiteKind;
  readonly effect: Effect;
  readonly signal?: AbortSignal | undefined;
}

const staleMs = 2_500;

export const namedError = (name: string, message: string = name): Error =>
  Object.assign(new Error(message), { name });

export const connected = { out: true, back: true };

export class Wire {
  readonly outages: ServiceOutages;
  /** How long the request that is being served has travelled. */
  transitMs = 0;
  readonly #scheduler: Scheduler;
  readonly #random: Prng;
  readonly #faults: Faults;
  readonly #timing: CloudTiming | undefined;

  constructor(options: {
    scheduler: Scheduler;
    random: Prng;
    faults: Faults;
    timing?: CloudTiming | undefined;
  }) {
    this.#timing = options.timing;
    this.#scheduler = options.scheduler;
    this.#random = options.random;
    this.#faults = options.faults;
    this.outages = new ServiceOutages(options.scheduler, options.random);
  }

  #later(lengthMs: number, label: string, action: () => void): void {
    this.#scheduler.after(lengthMs, label, action);
  }

  /** Sends one request. It settles in the caller's process, or never if that process is dead. */
  call(caller: Caller, request: Request): Promise<unknown> {
    // After a power cut during a write, the simulated code runs on until its next wait.
    if (caller.proc.dead) return new Promise(() => undefined);
    const send = (): Promise<unknown> => this.#send(caller, request);
    return this.#timing ? this.#timing.request(caller, request, send) : send();
  }

  #send(caller: Caller, request: Request): Promise<unknown> {
    const hop = (): number =>
      this.#timing?.getHopMs(request.service) ?? this.#random.between(1, 25);
    const site = `${caller.actor} ${request.site}`;
    const drawn = this.#faults.draw(site, request.kind)[0];
    const fault = this.outages.draw(request.service, caller.actor) ?? drawn;
    const { out, back } = caller.line(request.service);
    return new Promise((resolve, reject) => {
      let open = true;
      const { signal } = request;
      let stop = (): void => undefined;
      const onAbort = (): void => {
        stop();
        if (!open) return;
        open = false;
        reject(namedError('AbortError', 'the request was given up'));
      };
      if (signal?.aborted) {
        onAbort();
        return;
      }
      stop = this.#scheduler.listen(signal, onAbort);
      const end = (action: () => void): void => {
        caller.proc.deliver(() => {
          stop();
          if (!open) return;
          open = false;
          action();
        });
      };
      const fail = (afterMs: number, name: string): void => {
        this.#later(afterMs, site, () => {
          end(() => {
            reject(namedError(name));
          });
        });
      };
      const happen = (afterMs: number, responds: boolean, backMs = hop()): void => {
        this.#later(afterMs, responds ? site : `${site}, late`, () => {
          this.transitMs = afterMs;
          this.#serve(request.effect, fault === 'stale' ? staleMs : 0, (result) => {
            if (!responds) return;
            this.#later(backMs, site, () => {
              if (!caller.line(request.service).back) {
                fail(caller.timeoutMs, 'TimeoutError');
              } else {
                end(() => {
                  if (result.ok) resolve(result.value);
                  else reject(result.error);
                });
              }
            });
          });
          this.transitMs = 0;
        });
      };
      if (!out || fault === 'drop') fail(caller.timeoutMs, 'TimeoutError');
      else if (fault === 'refuse') fail(hop(), 'InternalServerError');
      else if (fault === 'throttle') fail(hop(), 'ThrottlingException');
      else if (fault === 'lose' || !back) {
        happen(hop(), false);
        fail(caller.timeoutMs, 'TimeoutError');
      } else if (fault === 'late') {
        happen(this.#random.between(caller.timeoutMs, 30_000), false);
        fail(caller.timeoutMs, 'TimeoutError');
      } else if (fault === 'twice') {
        happen(hop(), false);
        happen(200 + hop(), true);
      } else if (fault === 'echo') {
        happen(hop(), true);
        happen(this.#random.between(500, 30_000), false);
      } else if (fault === 'slow') {
        const lengthMs = this.#random.between(0.3, 1.3) * caller.timeoutMs;
        if (this.#random.chance(0.5)) happen(lengthMs, true);
        else happen(hop(), true, lengthMs);
      } else happen(hop(), true);
    });
  }

  #serve(
    effect: Effect,
    stale: number,
    onResult: (result: { ok: true; value: unknown } | { ok: false; error: Error }) => void,
  ): void {
    try {
      onResult({ ok: true, value: effect(stale) });
    } catch (error) {
      // As in the SDK, the error's name is the service's code.
      onResult({
        ok: false,
        error:
          error instanceof ServiceError ? namedError(error.code, error.message) : (error as Error),
      });
    }
  }
}
