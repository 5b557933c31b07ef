import type { CommandResult } from '../../../../adapters/os/commands.ts';
import type { Prng } from '../prng.ts';
import { failure, printed, type MainProcess } from './systemd.ts';
import type { After } from '../../../../local/systemd/host.ts';

/**
 * Docker with one container, and the client that the unit runs. The container is a child of the
 * Docker daemon: it outlives the client, and so the unit.
 */

export interface DockerOptions {
  readonly signer: MainProcess;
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
  #id: string;
  #waitingForExit: (() => void)[] = [];
  #restartPolicy: string;
  /** Set by `docker stop` and `docker kill`. It suspends the restart policy until a reboot. */
  #stoppedByHand = false;
  #client: { readonly onExit: () => void } | null = null;
  readonly #options: DockerOptions;

  constructor(options: DockerOptions) {
    this.#options = options;
    this.#id = options.random.hex(32);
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
      if (!restarts) {
        this.#status = 'created';
        this.#id = random.hex(32);
      }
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
    this.#options.signer.start(
      () => {
        this.#onContainerExit();
      },
      () => undefined,
    );
  }

  #onContainerExit(): void {
    const { after, restarts } = this.#options;
    this.#status = restarts ? 'exited' : 'absent';
    this.#endClient();
    for (const action of this.#waitingForExit.splice(0)) action();
    if (this.#restartPolicy === 'no' || this.#stoppedByHand) return;
    this.#status = 'restarting';
    after(restartDelayMs, () => {
      if (this.#status === 'restarting') this.#launch();
    });
  }

  onBoot(): void {
    this.#client = null;
    this.#waitingForExit = [];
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

  /** SIGTERM, and SIGKILL after the grace period. */
  stop(graceMs: number, onStopped: () => void): void {
    const { signer, after } = this.#options;
    if (this.#status === 'restarting') this.#status = 'exited';
    if (!this.#isRunning) {
      onStopped();
      return;
    }
    let hasExited = false;
    this.#stoppedByHand = true;
    this.#waitingForExit.push(() => {
      hasExited = true;
      onStopped();
    });
    if (!this.isPaused) signer.signal('SIGTERM');
    after(graceMs, () => {
      if (!hasExited) signer.signal('SIGKILL');
    });
  }

  disableRestart(): void {
    this.#restartPolicy = 'no';
  }

  /** Without `--all` it shows only a running container, as podman does. */
  #list(args: readonly string[]): CommandResult {
    const pattern = args.find((arg) => arg.startsWith('name='))?.slice('name='.length) ?? '';
    const isShown = args.includes('--all') ? this.#status !== 'absent' : this.#status === 'running';
    return printed(
      isShown && new RegExp(pattern).test(`/${name}`) ? `${this.#id.slice(0, 12)}\n` : '',
    );
  }

  #inspect(format: string): CommandResult {
    const fields: Readonly<Record<string, string>> = {
      '.Id': this.#id,
      '.State.Status': this.#status,
      '.State.Pid': this.#isRunning ? '4242' : '0',
      '.HostConfig.RestartPolicy.Name': this.#restartPolicy,
    };
    const line = format.replaceAll(
      /\{\{(.*?)\}\}/g,
      (_, path: string) => fields[path] ?? '<no value>',
    );
    return printed(`${line}\n`);
  }

  /** @returns false if the command is not simulated. */
  docker(args: readonly string[], reply: (result: CommandResult) => void): boolean {
    if (this.isHung) return true;
    const [subcommand, ...rest] = args[0] === 'container' ? args.slice(1) : args;
    const readOption = (option: string): string => rest[rest.indexOf(option) + 1] ?? '';
    const succeed = (): void => {
      reply(printed());
    };
    const operand = rest.at(-1) ?? '';
    const exists = this.#status !== 'absent' && (operand === name || this.#id.startsWith(operand));
    if (subcommand === 'ps') reply(this.#list(rest));
    else if (!exists) reply(failure);
    else if (subcommand === 'inspect') reply(this.#inspect(readOption('--format')));
    else if (subcommand === 'stop') this.stop(Number(readOption('-t')) * 1_000, succeed);
    else if (subcommand === 'kill' && this.#isRunning) this.stop(0, succeed);
    else if (subcommand === 'unpause' && this.isPaused) {
      this.#status = 'running';
      succeed();
    } else if (subcommand === 'kill' || subcommand === 'unpause') reply(failure);
    else if (subcommand === 'update' && rest.includes('--restart=no')) {
      this.disableRestart();
      succeed();
    } else return false;
    return true;
  }
}
