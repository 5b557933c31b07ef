import { setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net';

type Program = 'command line' | 'guard' | 'function';

const attemptMs = 1_000;
let running: Program | undefined;

export const isCommandLine = (): boolean => running === 'command line';

/**
 * Node abandons each address of a host after 250 ms and tries the next. Beyond that round trip, a
 * host with many addresses, such as S3, uses up the connection's timeout. Call this at the start of
 * a program.
 */
export const setUpNetwork = (program: Program): void => {
  // The command line loads some handlers too.
  if (!isCommandLine()) running = program;
  setDefaultAutoSelectFamilyAttemptTimeout(attemptMs);
};
