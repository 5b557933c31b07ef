import * as z from 'zod';

/** `launches` in the guard's file: what a unit starts, and so what must have stopped for a proof. */

export const namePattern = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,127}$/;
const name = z.string().regex(namePattern, 'expected letters, digits, _, . and -');
const declaredRuntime = {
  runtime: z.enum(['docker', 'podman', 'nerdctl']),
  /** The user that calls the runtime, if it is not the unit's user. */
  user: name.optional(),
};

export const launches = z.union(
  [
    z.literal('processes'),
    z.strictObject({ ...declaredRuntime, container: name }),
    z.strictObject({ ...declaredRuntime, composeProject: name, composeService: name.optional() }),
  ],
  'expected "processes", {"runtime", "container"} or {"runtime", "composeProject", "composeService"}',
);
export type Launches = z.infer<typeof launches>;
