import { itemKeys, readItem } from '../../adapters/aws/stores/items.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { findStackRole, workingRoles, type StackRole } from '../../core/config/roles.ts';
import { BatonError } from '../../core/errors.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { GlobalOptions } from '../io/global-options.ts';
import type { Output } from '../io/output.ts';
import { promptAtTerminal } from '../io/terminal.ts';
import { contextFromEnvironment, type Context } from './context.ts';
import type { RoleNeed } from './stack/command-roles.ts';
import { findPermissionSet, type CredentialsProvider } from './stack/credentials.ts';
import { RoleSessions } from './stack/role-sessions.ts';
import { loadSettings } from './stack/settings.ts';

/**
 * Connects a command to the stack. It keeps the caller's own identity wherever that is enough, and
 * otherwise assumes the role that the command needs.
 */

const probeMs = durationMs(2_000);

/** If STS does not respond, the command goes on as the caller. */
const canSwitch = (sessions: RoleSessions): Promise<boolean> =>
  sessions.canSwitch().catch(logAndReturn('Identifying the caller', false));

/** Only a denial counts. The command itself reports any other failure. */
const isDeniedTable = ({ table, clock }: Context): Promise<boolean> =>
  readItem(table, itemKeys.fleet(), clock.timeout(probeMs), { eventual: true }).then(
    () => false,
    (error: unknown) =>
      ((error as Error).cause as Error | undefined)?.name === 'AccessDeniedException',
  );

/** For a caller who may not read SingleOperator. Without it, the stack has no role `operator`. */
const openUnseen = (
  sessions: RoleSessions,
  stack: string,
  { role }: RoleNeed,
): Promise<CredentialsProvider> => {
  const roles: StackRole[] = ['operator', ...(role === 'any' ? workingRoles : [role])];
  return sessions.open({ stack, roles, needed: role === 'any' ? 'requester' : role });
};

/** An administrator answers under their own identity if the policy lists it, and else as approver. */
const answerAsApprover = (context: Context, sessions: RoleSessions): Context['answers'] => ({
  submit: async (request) => {
    try {
      return await context.answers.submit(request);
    } catch (error) {
      const isRefused = error instanceof BatonError && error.code === 'ApproverNotAllowed';
      if (!isRefused || !(await canSwitch(sessions))) throw error;
      const approver = await context.asRole('approver').catch((cause: unknown) => {
        if (!(cause instanceof BatonError)) throw cause;
        const message = `${error.message} (${cause.message})`;
        throw new BatonError(error.code, message, { reason: error.reason, cause, fix: cause.fix });
      });
      if (approver === context) throw error;
      return approver.answers.submit(request);
    }
  },
});

/** @throws BatonError InputInvalid when credentials, Region, stack or role are missing. */
export const connect = async (
  output: Output,
  options: GlobalOptions,
  need?: RoleNeed,
): Promise<Context> => {
  const sessions = new RoleSessions({ clock: systemClock, ask: promptAtTerminal });
  const warn = (line: string): void => output.progress(line);
  if (need === undefined) {
    await loadSettings(options, warn);
    return contextFromEnvironment(output, { sessions });
  }
  const openRole = async (stack: string): Promise<CredentialsProvider | undefined> =>
    (await canSwitch(sessions)) ? openUnseen(sessions, stack, need) : undefined;
  let credentials: CredentialsProvider | undefined;
  await loadSettings(options, warn, async (stack) => (credentials = await openRole(stack)));
  const context = contextFromEnvironment(output, { sessions, credentials });
  if (credentials || process.env['BATON_LOCAL'] !== undefined) return context;

  if (await isDeniedTable(context)) {
    credentials = await openRole(context.stackReader.stack);
    return credentials ? contextFromEnvironment(output, { sessions, credentials }) : context;
  }
  const { role, usesKey } = need;
  if (role === 'any') return context;
  const held = findStackRole(await findPermissionSet(), context.stackReader.stack);
  // One profile of Identity Center serves for every role, unless `--profile` chose this one.
  if (held !== undefined) return options.profile === undefined ? context.asRole(role) : context;
  const assumeRole = async (): Promise<Context> =>
    (await canSwitch(sessions)) ? context.asRole(role) : context;
  if (usesKey) return assumeRole();
  if (role === 'approver') return { ...context, answers: answerAsApprover(context, sessions) };
  return role === 'custodian' ? { ...context, asReleaser: assumeRole } : context;
};
