import { isatty } from 'node:tty';

/** Turns the process's signals into a stop or a reload. */

interface SignalOptions {
  /** Without alerts and metrics, a watch is of no use once nobody reads its output. */
  readonly needsReader: boolean;
  readonly reload: () => void;
}

export interface SignalListener {
  readonly stopped: AbortSignal;
  close(): void;
}

export const listenForSignals = ({ needsReader, reload }: SignalOptions): SignalListener => {
  const controller = new AbortController();
  // Further signals change nothing: npx passes on a Ctrl-C that this process has received too.
  const stop = (): void => controller.abort();
  // A terminal that closes sends SIGHUP too, and its descriptors then cease to be terminals.
  const terminals = [process.stdout.fd, process.stderr.fd].filter(isatty);
  const onHangUp = (): void => (terminals.every(isatty) ? reload() : stop());
  process.on('SIGINT', stop).on('SIGTERM', stop).on('SIGHUP', onHangUp);
  // A shell may send SIGHUP before its terminal has closed. The next write then fails.
  if (needsReader || process.stdout.isTTY) process.stdout.on('error', stop);
  return {
    stopped: controller.signal,
    close: () => {
      process.off('SIGINT', stop).off('SIGTERM', stop).off('SIGHUP', onHangUp);
      process.stdout.off('error', stop);
    },
  };
};
