import { openScriptHost, type SshHost } from '../../../../cli/operations/ssh/host.ts';
import { durationMs, type Clock } from '../../../../core/safety/time.ts';
import { namedError } from '../../../safety/sim/cloud/network.ts';
import type { Proc } from '../../../safety/sim/node/proc.ts';
import type { World } from './world.ts';

type Connection = keyof World['lostUntilMs'];

const never = new Promise<never>(() => undefined);
const timeoutMs = durationMs(5_000);

const failSsh = (destination: string, action: string): Promise<Buffer> => {
  const script = `echo 'ssh: connect to host ${destination} port 22: Connection timed out' >&2; exit 255`;
  return openScriptHost(destination, ['sh', '-c', script]).run(':', { action });
};

/**
 * The process of one command. It uses real files, shells and sockets, so virtual time passes only
 * while it waits for nothing but the simulator. It takes a step before and after each request.
 */
export class CommandProcess {
  readonly proc: Proc;
  readonly clock: Clock;
  onStep = (): void => undefined;
  readonly #world: World;
  readonly #pending = { virtual: 0, real: 0 };
  #onChange = (): void => undefined;

  constructor(world: World) {
    this.#world = world;
    this.proc = world.stack.operators.newProcess();
    const { clock } = this.proc;
    this.clock = { ...clock, sleep: (...args) => this.track('virtual', clock.sleep(...args)) };
  }

  async track<T>(kind: 'virtual' | 'real', work: Promise<T>): Promise<T> {
    this.#pending[kind] += 1;
    this.#onChange();
    try {
      return await work;
    } finally {
      this.#pending[kind] -= 1;
      this.#onChange();
    }
  }

  end(): void {
    this.proc.kill();
    this.#onChange();
  }

  /** Runs the world until the process has ended. */
  async finish(): Promise<void> {
    const pending = this.#pending;
    const isWaiting = (): boolean => !this.proc.dead && pending.virtual > 0 && pending.real === 0;
    while (!this.proc.dead || pending.real > 0) {
      if (isWaiting()) await this.#world.pass(Infinity, () => !isWaiting());
      else await new Promise<void>((resolve) => (this.#onChange = resolve));
    }
  }

  async #step(connection: Connection, fail: () => Promise<unknown>): Promise<void> {
    if (!this.proc.dead) this.onStep();
    if (this.proc.dead) await never;
    if (this.#world.scheduler.nowMs >= this.#world.lostUntilMs[connection]) return;
    this.#world.felt.add(`lost ${connection}`);
    await this.clock.sleep(timeoutMs);
    await fail();
  }

  /** A lost connection takes the request, or only its response. */
  async request<T>(
    connection: Connection,
    send: () => Promise<T>,
    fail = (): Promise<unknown> => Promise.reject(namedError('TimeoutError')),
  ): Promise<T> {
    await this.#step(connection, fail);
    if (connection === 'aws' && this.#world.isExpired) {
      this.#world.felt.add('expired sign-in');
      const message = 'The security token included in the request is expired';
      throw namedError('ExpiredTokenException', message);
    }
    try {
      return await send();
    } finally {
      await this.#step(connection, fail);
    }
  }

  readonly connect = (destination: string): SshHost => ({
    destination,
    run: (script, options) => {
      const fail = () => this.track('real', failSsh(destination, options.action));
      const node = this.#world.nodes.find(({ machine }) => machine.name === destination);
      if (!node) return fail();
      const send = async (): Promise<Buffer> => {
        const output = await this.track('real', node.runScript(script, options));
        if (script.includes('--hand-over')) await this.track('virtual', node.restarted);
        return output;
      };
      return this.request('ssh', send, fail);
    },
  });
}
