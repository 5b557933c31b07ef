import { resolve } from 'node:path';
import type { ClientLaunch, Invocation } from '../../../chains/interface/node/launch.ts';

/** A program on the host that runs in `/`. Arguments given as text are split at spaces. */
export const makeInvocation = (
  args: string | readonly string[],
  overrides: Partial<Invocation> = {},
): Invocation => ({
  args: typeof args === 'string' ? args.trim().split(/\s+/) : args,
  environment: {},
  userHome: null,
  image: null,
  locate: (path) => (path.includes('$') ? null : resolve('/', path)),
  toCommand: (command) => [...command],
  ...overrides,
});

/** Without `running`, the client is stopped. */
export const makeLaunch = (fields: Partial<ClientLaunch> = {}): ClientLaunch => ({
  next: [],
  running: [],
  gaps: [],
  files: [],
  ...fields,
});
