import { toPlainInvocation, type ClientLaunch } from '../../../chains/interface/node/launch.ts';

/** The reading of a unit that has this command in `ExecStart`, without quotes or variables. */
export const toPlainLaunch = (commandLine: string): ClientLaunch => ({
  next: [toPlainInvocation(commandLine.split(' '))],
  running: [],
  gaps: [],
  files: [],
});
