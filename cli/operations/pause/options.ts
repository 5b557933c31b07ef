import { Option } from 'commander';

/** The options of `pause` and `resume` that select `baton watch` instead of the stack. */

export const watchOption = new Option(
  '--watch',
  'act on the baton watch that runs on this machine, instead of the stack',
).conflicts('label');

export const stateOption = new Option(
  '--state <file>',
  'act on the baton watch that was started with this --state',
).conflicts('label');
