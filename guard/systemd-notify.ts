import { execFile } from 'node:child_process';

type NotifyMessage = 'READY=1' | 'WATCHDOG=1' | 'STOPPING=1';

/**
 * Tells systemd READY and feeds its watchdog. Node has no datagram sockets of the unix family, so
 * `systemd-notify` sends the message; the unit has NotifyAccess=all for that. Before systemd 246 it
 * does not wait until it was heard, and what a process has sent that is gone by then is dropped: so
 * READY is said again with each feeding. Without NOTIFY_SOCKET nothing is sent.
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
    execFile('systemd-notify', [`--pid=${process.pid}`, ...messages], { timeout: 2_000 }, () => {
      this.#pending = false;
    });
  }
}
