import type { Ran } from '../../../runtime/commands.ts';
import type { Prng } from '../prng.ts';
import type { Signer } from './signer.ts';
import type { After, MainProcess } from './systemd.ts';

/**
 * Docker with one container, and the client that the unit runs. The container is a child of the
 * Docker daemon: it outlives the client, and so the unit.
 */

export interface DockerOptions {
  readonly signer: Signer;
  readonly after: After;
  readonly random: Prng;
  /** The container is permanent and has `--restart always`; otherwise it is run with `--rm`. */
  readonly restarts: boolean;
}

type Status = 'absent' | 'created' | 'running' | 'paused' | 'restarting' | 'exited';

const name = 'validator';
const restartDelayMs = 1_000;

export class Docker implements MainProcess {
  readonly commandLine: string;
  /** The daemon hangs. Its containers keep running. */
  isHung = false;
  #status: Status;
  #restartPolicy: string;
  /** Set by `docker stop` and `docker kill`. It suspends the restart policy until a reboot. */
  #stoppedByHand = false;
  #client: { readonly onExit: () => void } | null = null;
  readonly #options: DockerOptions;

  constructor(options: DockerOptions) {
    this.#options = options;
    this.#status = options.restarts ? 'exited' : 'absent';
    this.#restartPolicy = options.restarts ? 'always' : 'no';
    this.commandLine = options.restarts
      ? `/usr/bin/docker start --attach ${name}`
      : `/usr/bin/docker run --rm --name ${name} -v /run/baton:/keys example/validator`;
  }

  get isPaused(): boolean {
    return this.#status === 'paused';
  }

  get #isRunning(): boolean {
    return this.#status === 'running' || this.#status === 'paused';
  }

  start(onExit: () => void): void {
    const { after, random, restarts } = this.#options;
    const client = { onExit };
    this.#client = client;
    after(random.between(20, 150), () => {
      if (this.#client !== client) return;
      // `docker run` fails if the name is in use.
      if (this.isHung || (this.#status === 'absent') === restarts) {
        this.#endClient();
        return;
      }
      if (!restarts) this.#status = 'created';
      // The daemon has the request now, and starts the container even if the client dies.
      after(random.between(50, 500), () => {
        this.#stoppedByHand = false;
        if (this.#status === 'absent') this.#endClient();
        else this.#launch();
      });
    });
  }

  /** The client forwards SIGTERM to the container. SIGKILL ends only the client. */
  signal(signal: 'SIGTERM' | 'SIGKILL'): void {
    if (signal === 'SIGKILL' || !this.#isRunning) this.#endClient();
    else if (this.#status === 'running' && !this.isHung) this.#options.signer.signal(signal);
  }

  #endClient(): void {
    const client = this.#client;
    this.#client = null;
    client?.onExit();
  }

  #launch(): void {
    if (this.#isRunning) return;
    this.#status = 'running';
    this.#options.signer.start(() => {
      this.#onContainerExit();
    });
  }

  #onContainerExit(): void {
    const { after, restarts } = this.#options;
    this.#status = restarts ? 'exited' : 'absent';
    this.#endClient();
    if (this.#restartPolicy === 'no' || this.#stoppedByHand) return;
    this.#status = 'restarting';
    after(restartDelayMs, () => {
      if (this.#status === 'restarting') this.#launch();
    });
  }

  onBoot(): void {
    this.#client = null;
    this.#stoppedByHand = false;
    this.isHung = false;
    this.#status = this.#options.restarts ? 'exited' : 'absent';
    if (this.#restartPolicy !== 'no') this.#launch();
  }

  pause(lengthMs: number): void {
    if (this.#status !== 'running') return;
    this.#status = 'paused';
    this.#options.after(lengthMs, () => {
      if (this.#status === 'paused') this.#status = 'running';
    });
  }

  /** @returns false if the container does not run. */
  kill(): boolean {
    if (!this.#isRunning && this.#status !== 'restarting') return false;
    this.#stoppedByHand = true;
    if (this.#isRunning) this.#options.signer.signal('SIGKILL');
    else this.#status = 'exited';
    return true;
  }

  /** @returns false if the command is not simulated. */
  docker(_args: readonly string[], _reply: (result: Ran) => void): boolean {
    return false;
  }
}
