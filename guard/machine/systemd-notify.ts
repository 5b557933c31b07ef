import { execFile } from 'node:child_process';
import { logFailure } from '../../adapters/os/failure-log.ts';

type NotifyMessage = 'READY=1' | 'WATCHDOG=1' | 'STOPPING=1';

/**
 * Notifies systemd of readiness and feeds its watchdog. Without NOTIFY_SOCKET it sends nothing.
 *
 * Node has no Unix datagram sockets, so `systemd-notify` sends the message, and the unit has
 * NotifyAccess=all for that. Before systemd 246 that program does not wait for delivery, and a
 * message from a process that has already exited is dropped. READY is therefore repeated with every
 * watchdog message.
 */
export class ServiceNotify {
  #pending = false;
  #ready = false;

  send(message: NotifyMessage): void {
    if (message !== 'WATCHDOG=1') this.#ready = message === 'READY=1';
    if (process.env['NOTIFY_SOCKET'] === undefined || (this.#pending && message === 'WATCHDOG=1')) {
      return;
    }
    this.#pending = true;
    const messages: readonly NotifyMessage[] =
      this.#ready && message === 'WATCHDOG=1' ? ['READY=1', message] : [message];
    execFile(
      'systemd-notify',
      [`--pid=${process.pid}`, ...messages],
      { timeout: 2_000 },
      (error) => {
        if (error) logFailure('Notifying systemd', error);
        this.#pending = false;
      },
    );
  }
}
