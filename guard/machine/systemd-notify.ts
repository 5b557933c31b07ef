import { spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';
import { logFailure } from '../../adapters/os/failure-log.ts';

type NotifyMessage = 'READY=1' | 'WATCHDOG=1' | 'STOPPING=1';

/** Sends the messages of each line that it reads, and responds with the exit code. */
const senderScript =
  'while read -r messages; do timeout 2 systemd-notify --pid=$PPID $messages </dev/null >&2; echo $?; done';

/**
 * Notifies systemd of readiness and feeds its watchdog. Without NOTIFY_SOCKET it sends nothing.
 *
 * Node has no Unix datagram sockets, so `systemd-notify` sends the message, and the unit has
 * NotifyAccess=all for that. Before systemd 246 that program does not wait for delivery, and a
 * message from a process that has already exited is dropped. READY is therefore repeated with every
 * watchdog message.
 *
 * A shell starts that program, because a fork of the guard itself delays a vote by milliseconds.
 */
export class ServiceNotify {
  #sender: Writable | undefined;
  #pending = false;
  #ready = false;

  send(message: NotifyMessage): void {
    if (message !== 'WATCHDOG=1') this.#ready = message === 'READY=1';
    if (process.env['NOTIFY_SOCKET'] === undefined || (this.#pending && message === 'WATCHDOG=1')) {
      return;
    }
    this.#sender ??= this.#startSender();
    this.#pending = this.#sender !== undefined;
    const line = this.#ready && message === 'WATCHDOG=1' ? `READY=1 ${message}` : message;
    this.#sender?.write(`${line}\n`);
  }

  /** The shell ends with its input, and so with the guard, which it must not keep alive. */
  #startSender(): Writable | undefined {
    const logError = (error: unknown): void => logFailure('Notifying systemd', error);
    const shell = spawn('/bin/sh', ['-c', senderScript], { stdio: ['pipe', 'pipe', 'ignore'] });
    shell.on('error', logError);
    if (shell.pid === undefined) return undefined;
    shell.stdin.on('error', logError);
    createInterface(shell.stdout).on('line', (exitCode) => {
      if (exitCode !== '0') logError(new Error(`systemd-notify exited with ${exitCode}`));
      this.#pending = false;
    });
    shell.on('exit', () => {
      this.#sender = undefined;
      this.#pending = false;
    });
    shell.unref();
    (shell.stdout as Socket).unref();
    return shell.stdin;
  }
}
