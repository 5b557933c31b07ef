import { z } from 'zod';
import { AlertTests } from '../../adapters/aws/stores/alert-test.ts';
import { Approvals } from '../../adapters/aws/stores/approvals.ts';
import { ApprovalsEndpoint, RouteMissing } from '../../adapters/aws/workflow/approvals-endpoint.ts';
import { ArbiterStore } from '../../adapters/aws/stores/arbiter.ts';
import { executeRequest } from '../../adapters/aws/workflow/execute-request.ts';
import {
  dynamo,
  ec2,
  kms,
  sfn,
  sns,
  ssm,
  sts,
  type ClientOptions,
} from '../../adapters/aws/clients.ts';
import { FenceTester } from '../../adapters/aws/fencing/fence-tester.ts';
import { FenceTests } from '../../adapters/aws/stores/fence-tests.ts';
import { LimitRecords } from '../../adapters/aws/stores/hourly-limit.ts';
import { getCallerArn } from '../../adapters/aws/identity.ts';
import type { Table } from '../../adapters/aws/stores/items.ts';
import { Keys } from '../../adapters/aws/kms/keys.ts';
import { KmsKeys } from '../../adapters/aws/kms/kms-key.ts';
import { LeaseStore } from '../../adapters/aws/stores/lease.ts';
import { MemberStore } from '../../adapters/aws/stores/members.ts';
import { Notify } from '../../adapters/aws/messaging/notify.ts';
import { createRemoteClients, type Home, parseHome } from '../../adapters/aws/reach.ts';
import { createRecords, type Records } from '../../adapters/aws/stores/records.ts';
import { StackSecrets } from '../../adapters/aws/secrets/secrets.ts';
import { TableCheck } from '../../adapters/aws/stores/table.ts';
import { resolveFromParameters } from '../../adapters/aws/secrets/vantage-secrets.ts';
import { Workflow } from '../../adapters/aws/workflow/workflow.ts';
import { createChains, createConnect, type Chains } from '../../chains/queries/index.ts';
import { commandPolicy } from '../../chains/shared/rpc/request-policy.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { findStackRole, parseSessionRole, type WorkingRole } from '../../core/config/roles.ts';
import { BatonError } from '../../core/errors.ts';
import {
  isDrainRequest,
  type DrainRequest,
  type OperatorRequest,
  type RequestResponse,
  type RequestClient,
} from '../../core/failover/requests/request.ts';
import { parseWith } from '../../core/parse.ts';
import type { DecisionClient } from '../../core/approvals/decision.ts';
import { unreservedValidatorId } from '../../core/config/config.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { toOneLine } from '../../core/safety/text.ts';
import type { Clock } from '../../core/safety/time.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { systemClock, randomHex } from '../../adapters/os/clock.ts';
import { cloudformation, cloudwatch, lambda, scheduler } from './stack/clients.ts';
import type { StackReader } from './stack/stack-reader.ts';
import { createStackReader } from './stack/stack-reader-aws.ts';
import {
  localProfiles,
  type CredentialsProvider,
  type ProfileAccess,
} from './stack/credentials.ts';
import type { Output } from '../io/output.ts';
import { readSingleOperator } from './single-operator.ts';
import { RoleSessions } from './stack/role-sessions.ts';
import { readStackVariables } from './stack/settings.ts';
import { createStackNetwork } from './stack/stack-network.ts';
import { promptAtTerminal, confirmAtTerminal } from '../io/terminal.ts';
import type { StackNetwork } from './stack/vantage-reach.ts';
import type { Sealed } from '../../core/safety/lease.ts';
import { sealForNode, type NodeRelease } from '../../functions/queries/seal-for-node.ts';

/** The dependencies of every command. Tests build their own. */
export interface Context {
  /** For commands that read in batches. */
  readonly table: Table;
  readonly lease: LeaseStore;
  readonly records: Records;
  /** The hourly count of automatic failovers, by chain. */
  readonly limits: LimitRecords;
  /** Active-active: the arbiter decides each signature, and only members may query it. */
  readonly arbiter: ArbiterStore;
  readonly members: MemberStore;
  readonly approvals: Approvals;
  /** Submits an approver's decision. */
  readonly answers: DecisionClient;
  readonly alertTests: AlertTests;
  readonly fenceTests: Pick<FenceTests, 'read'>;
  readonly fenceTester: Pick<FenceTester, 'run'>;
  readonly tableCheck: Pick<TableCheck, 'safety' | 'identity' | 'adoption' | 'adopt'>;
  readonly chains: Chains;
  /** Absent for the local cloud, which reaches whatever this machine does. */
  readonly network?: StackNetwork;
  /** Reads the state of the stack and its machines from AWS. */
  readonly stackReader: StackReader;
  readonly keys: Keys;
  /** Validator keys that are held in KMS. */
  readonly kmsKeys: Pick<KmsKeys, 'read' | 'policy' | 'check'>;
  readonly workflow: Workflow;
  /** Submits a requester's request for a move or a notification. */
  readonly requests: RequestClient;
  readonly secrets: Pick<StackSecrets, 'inspect' | 'lock'>;
  readonly clock: Clock;
  readonly output: Output;
  /** The caller's ARN, from STS. */
  readonly whoAmI: () => Promise<string>;
  /**
   * Returns this context with the AWS clients of a role, which it assumes from the caller's own
   * sign-in. That is `operator` if the stack has SingleOperator now. Returns the same context if the
   * caller already has the role, or in the local cloud.
   * @throws BatonError InputInvalid, with the fix, if the caller may not assume it.
   */
  asRole(this: Context, role: WorkingRole | 'operator'): Promise<Context>;
  /** Set if the caller has kept an identity that may not release keys. See `releaseKey`. */
  readonly asReleaser?: () => Promise<Context>;
  /** For a command that creates AWS clients of its own. */
  readonly clientOptions?: ClientOptions;
  /** Absent where the credentials come from no profile files, as in a drill. */
  readonly profiles?: ProfileAccess;
  /** SingleOperator as it was when the stack was found. For display only: a variable can set it. */
  readonly showsSingleOperator?: boolean;
  /** Prompts for a yes, or for exactly the expected text. Returns false if there is no terminal. */
  readonly confirm: (question: string, expected?: string) => Promise<boolean>;
  /** Prompts for a line and trims it. Returns null if there is no terminal. */
  readonly ask: (question: string) => Promise<string | null>;
  /** Makes SIGINT and SIGTERM abort the returned signal instead of ending the process. */
  readonly interrupted: () => AbortSignal;
}

const environment = z.object({
  BATON_TABLE: z.string().min(3).prefault('baton'),
  BATON_KMS_KEY: z.string().min(1),
  BATON_STATE_MACHINE: z.string().startsWith('arn:'),
  BATON_APPROVALS_URL: z.string().optional(),
});

const notSet = (field: string): BatonError =>
  new BatonError(
    'InputInvalid',
    `${field} is not set or not valid: expected the value from the stack's outputs`,
    {
      field,
      fix: `export ${field}=… (see the outputs of the deployed stack)`,
    },
  );

const abortOnInterrupt = (): AbortSignal => {
  const controller = new AbortController();
  const abort = (): void => {
    controller.abort();
  };
  process.once('SIGINT', abort);
  process.once('SIGTERM', abort);
  return controller.signal;
};

const createEndpoint = (url: string, caller: ClientOptions): ApprovalsEndpoint =>
  new ApprovalsEndpoint({
    ...caller,
    url,
    region: process.env['AWS_REGION'] ?? process.env['AWS_DEFAULT_REGION'],
    clock: systemClock,
  });

/** Only approvers need the endpoint, so a missing URL fails at the first decision. */
const createDecisionClient = (url: string | undefined, caller: ClientOptions): DecisionClient => ({
  submit: async (request) => {
    if (url !== undefined && url !== '') return createEndpoint(url, caller).submit(request);
    throw new BatonError(
      'InputInvalid',
      'BATON_APPROVALS_URL is not set: approve, deny and attest need it',
      {
        field: 'BATON_APPROVALS_URL',
        fix: 'export BATON_APPROVALS_URL=… (ApprovalsUrl in the outputs of the deployed stack)',
      },
    );
  },
});

const findTopicArn = (): string | undefined => {
  const topic = process.env['BATON_TOPIC'];
  return topic?.startsWith('arn:') === true ? topic : undefined;
};

/**
 * A stack of the first release has no route for requests, and its requesters still hold the
 * permissions themselves.
 */
const runWithCallerRights = async (
  context: Context,
  request: Exclude<OperatorRequest, DrainRequest>,
): Promise<RequestResponse> => {
  const topic = findTopicArn();
  if (topic === undefined && request.want !== 'move') throw notSet('BATON_TOPIC');
  const notify = new Notify({ client: sns(context.clientOptions), topic: topic ?? '' });
  return executeRequest(await context.whoAmI(), request, { ...context, randomHex, notify });
};

/** A script that only starts moves may have no BATON_APPROVALS_URL: the stack's outputs give it. */
const sendRequest = async (
  context: Context,
  configuredUrl: string | undefined,
  request: OperatorRequest,
): Promise<RequestResponse> => {
  const { stackReader, clientOptions: caller = {} } = context;
  try {
    const url =
      configuredUrl ?? (await readStackVariables(stackReader.stack, caller))['BATON_APPROVALS_URL'];
    return await createEndpoint(url ?? '', caller).request(request);
  } catch (error) {
    // The roles of the first release may not read the outputs either.
    const mayNotRead =
      error instanceof BatonError &&
      error.field === '--stack' &&
      (error.cause as Error | undefined)?.name === 'AccessDenied';
    const isFirstRelease = error instanceof RouteMissing || mayNotRead;
    if (isFirstRelease && !isDrainRequest(request)) return runWithCallerRights(context, request);
    throw error;
  }
};

const createHomeReader = (home: Home, keyId: string, caller: ClientOptions): StackReader =>
  createStackReader({
    elsewhere: createRemoteClients({ home, sts: sts(caller), purpose: 'doctor' }, (place) => ({
      ssm: ssm(place),
      ec2: ec2(place),
    })),
    clients: {
      ssm: ssm(caller),
      kms: kms(caller),
      cloudformation: cloudformation(caller),
      cloudwatch: cloudwatch(caller),
      sns: sns(caller),
      scheduler: scheduler(caller),
      sts: sts(caller),
      ec2: ec2(caller),
      lambda: lambda(caller),
    },
    stack: home.stack,
    keyId,
    topic: findTopicArn(),
    clock: systemClock,
  });

interface Access {
  readonly sessions: RoleSessions;
  /** Those of an assumed role. Undefined for the caller's own sign-in. */
  readonly credentials?: CredentialsProvider | undefined;
}

const switchRole = async (
  context: Context,
  role: WorkingRole | 'operator',
  { stack, account }: Home,
  { sessions, credentials: assumed }: Access,
): Promise<Context> => {
  if (process.env['BATON_LOCAL'] !== undefined) return context;
  const held = assumed
    ? undefined
    : findStackRole(parseSessionRole(await sessions.caller()), stack);
  if (held === role || held === 'operator') return context;
  const isAlone = await readSingleOperator(context).catch(
    logAndReturn('Reading SingleOperator', undefined),
  );
  const credentials = await sessions.open({
    stack,
    account,
    roles: isAlone === false ? [role] : ['operator', role],
    needed: isAlone ? 'operator' : role,
  });
  if (credentials === assumed) return context;
  const { output, confirm, ask, interrupted } = context;
  return {
    ...contextFromEnvironment(output, { sessions, credentials }),
    confirm,
    ask,
    interrupted,
  };
};

/** @throws BatonError InputInvalid when BATON_KMS_KEY or BATON_STATE_MACHINE is not set. */
export const contextFromEnvironment = (
  output: Output,
  access: Access = { sessions: new RoleSessions({ clock: systemClock, ask: promptAtTerminal }) },
): Context => {
  const parsed = environment.safeParse(process.env);
  if (!parsed.success) throw notSet(String(parsed.error.issues[0]?.path[0] ?? 'environment'));
  const { credentials } = access;
  const caller: ClientOptions = credentials ? { credentials } : {};
  const client = dynamo(caller);
  const table = parsed.data.BATON_TABLE;
  const identity = sts(caller);
  const home = parseHome(parsed.data.BATON_STATE_MACHINE, parsed.data.BATON_KMS_KEY);
  const resolveSecret = resolveFromParameters({
    connect: () => ({ client: ssm(caller), path: `/${home.stack}/vantage/` }),
    clock: systemClock,
  });
  const context: Context = {
    table: { client, table },
    lease: new LeaseStore({ client, table }, (validator, error) => {
      output.progress(`! Could not wake the guards of ${validator}. ${String(error)}`);
    }),
    records: createRecords({ client, table }),
    limits: new LimitRecords({ client, table }),
    arbiter: new ArbiterStore({ client, table }),
    members: new MemberStore({ client, table }),
    approvals: new Approvals({ client, table }),
    answers: createDecisionClient(parsed.data.BATON_APPROVALS_URL, caller),
    alertTests: new AlertTests({ client, table }),
    fenceTests: new FenceTests({ client, table }),
    fenceTester: new FenceTester({
      client: lambda(caller),
      clock: systemClock,
      name: `${home.stack}-fence-test`,
    }),
    tableCheck: new TableCheck({ client, table }),
    chains: createChains(
      createConnect({ clock: systemClock, resolveSecret, urgent: true, policy: commandPolicy }),
      {
        stored: true,
      },
    ),
    ...(process.env['BATON_LOCAL'] === undefined && {
      network: createStackNetwork(home.stack, caller),
    }),
    stackReader: createHomeReader(home, parsed.data.BATON_KMS_KEY, caller),
    keys: new Keys({ client: kms(caller), keyId: parsed.data.BATON_KMS_KEY }),
    kmsKeys: new KmsKeys({ clientFor: (place) => kms({ ...caller, ...place }) }),
    workflow: new Workflow({ client: sfn(caller), stateMachine: parsed.data.BATON_STATE_MACHINE }),
    requests: {
      request: (request) => sendRequest(context, parsed.data.BATON_APPROVALS_URL, request),
    },
    secrets: new StackSecrets({
      ssm: ssm(caller),
      kms: kms(caller),
      stack: home.stack,
      clock: systemClock,
    }),
    clock: systemClock,
    output,
    whoAmI: () => getCallerArn(identity),
    asRole(role) {
      return switchRole(this, role, home, access);
    },
    clientOptions: caller,
    profiles: localProfiles,
    showsSingleOperator: process.env['BATON_SINGLE_OPERATOR'] === 'true',
    confirm: confirmAtTerminal,
    ask: promptAtTerminal,
    interrupted: abortOnInterrupt,
  };
  return context;
};

/** An administrator may write configurations, but only a custodian may release a key to a node. */
export const releaseKey = async (
  context: Context,
  release: Omit<NodeRelease, 'report'>,
): Promise<Sealed> => {
  const report = await context.records.readReport(release.config.id, release.node.id);
  return sealForNode((await context.asReleaser?.()) ?? context, { ...release, report });
};

export const parseValidator = (text: string): ValidatorId =>
  parseWith(unreservedValidatorId, text, { what: 'VALIDATOR', code: 'InputInvalid' });

const statementSchema = z.string().overwrite(toOneLine).min(1).max(1_000);

/**
 * Validates a reason or statement that will be stored.
 * @throws BatonError InputInvalid, because an item with a longer text could be written but never
 * read.
 */
export const parseFreeText = (text: string, option: string): string =>
  parseWith(statementSchema, text, {
    what: option,
    code: 'InputInvalid',
    fix: `Shorten ${option}.`,
  });

export const notConfirmed = (cause = 'it was not confirmed'): BatonError =>
  new BatonError('ApprovalInvalid', `nothing was changed: ${cause}`, {
    reason: 'NotConfirmed',
    fix: 'Add --yes to skip the confirmation.',
  });

/** @throws BatonError ApprovalInvalid unless `--yes` was given or the operator confirms. */
export const requireYes = async (
  { confirm }: Pick<Context, 'confirm'>,
  yes: boolean | undefined,
  question: string,
  expected?: string,
): Promise<void> => {
  if (yes || (await confirm(question, expected))) return;
  throw notConfirmed();
};

/** @throws BatonError NothingToMove for an active-active validator, where every member signs. */
export const requireReleaseCustody = ({ id, custody }: ValidatorConfig): void => {
  if (custody === 'release') return;
  throw new BatonError(
    'NothingToMove',
    `${id} has custody gate: every member signs, so there is nothing to move`,
    { fix: `baton gate show ${id}` },
  );
};

export { nodeLabel } from '../../core/config/config.ts';
