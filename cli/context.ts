import { z } from 'zod';
import { AlertTests } from '../adapters/aws/alert-test.ts';
import { Approvals } from '../adapters/aws/approvals.ts';
import { ApprovalsEndpoint, RouteMissing } from '../adapters/aws/approvals-endpoint.ts';
import { ArbiterStore } from '../adapters/aws/arbiter.ts';
import { carryOut } from '../adapters/aws/carry-out.ts';
import { dynamo, ec2, kms, sfn, sns, ssm, sts } from '../adapters/aws/clients.ts';
import { FenceTester } from '../adapters/aws/fence-tester.ts';
import { FenceTests } from '../adapters/aws/fence-tests.ts';
import { StartsSeen } from '../adapters/aws/hourly-limit.ts';
import { whoAmI } from '../adapters/aws/identity.ts';
import type { Table } from '../adapters/aws/items.ts';
import { Keys } from '../adapters/aws/keys.ts';
import { KmsKeys } from '../adapters/aws/kms-key.ts';
import { LeaseStore } from '../adapters/aws/lease.ts';
import { MemberStore } from '../adapters/aws/members.ts';
import { Notify } from '../adapters/aws/notify.ts';
import { elsewhere, type Home, homeBy } from '../adapters/aws/reach.ts';
import { Records } from '../adapters/aws/records.ts';
import { StackSecrets } from '../adapters/aws/secrets.ts';
import { TableCheck } from '../adapters/aws/table.ts';
import { Workflow } from '../adapters/aws/workflow.ts';
import { chains, type Chains } from '../chains/index.ts';
import type { ValidatorConfig } from '../core/config/config.ts';
import { BatonError } from '../core/errors.ts';
import type { PersonRequest, RequestReply, Requests } from '../core/failover/request.ts';
import { parseWith } from '../core/parse.ts';
import type { Answers } from '../core/approvals/answer.ts';
import { validatorId, type ValidatorId } from '../core/safety/ids.ts';
import { oneLine } from '../core/safety/text.ts';
import type { Clock } from '../core/safety/time.ts';
import { systemClock, randomHex } from '../adapters/os/clock.ts';
import { cloudwatch, lambda, scheduler } from './doctor/clients.ts';
import type { StackLook } from './doctor/stack-reader.ts';
import { lookBySdk } from './doctor/stack-reader-aws.ts';
import type { GlobalOptions } from './global-options.ts';
import type { Output } from './output.ts';
import { loadSettings, variablesOfStack } from './settings.ts';
import { askAtTerminal, confirmAtTerminal } from './terminal.ts';

/** What every command works with. Tests build their own. */
export interface Context {
  /** For a command that reads it in batches. */
  readonly table: Table;
  readonly lease: LeaseStore;
  readonly records: Records;
  /** Failovers that started by themselves, by chain. */
  readonly limits: StartsSeen;
  /** Of custody gate: what decides each signature, and who may ask it. */
  readonly arbiter: ArbiterStore;
  readonly members: MemberStore;
  readonly approvals: Approvals;
  /** Where what waits is answered. */
  readonly answers: Answers;
  readonly alertTests: AlertTests;
  readonly fenceTests: Pick<FenceTests, 'read'>;
  readonly fenceTester: Pick<FenceTester, 'run'>;
  readonly tableCheck: Pick<TableCheck, 'safety' | 'identity' | 'adoption' | 'adopt'>;
  readonly chains: Chains;
  /** What AWS says of the stack and the machines. */
  readonly look: StackLook;
  readonly keys: Keys;
  /** Validators' own keys that lie in KMS. */
  readonly kmsKeys: Pick<KmsKeys, 'read' | 'policy' | 'check'>;
  readonly workflow: Workflow;
  /** Where a requester asks for a move or a notice. */
  readonly requests: Requests;
  readonly secrets: Pick<StackSecrets, 'look' | 'lock'>;
  readonly clock: Clock;
  readonly output: Output;
  /** The caller's ARN, as STS tells it. */
  readonly whoAmI: () => Promise<string>;
  /**
   * Asks a person for a yes, or for exactly this word; false when there is no terminal to ask at.
   */
  readonly confirm: (question: string, word?: string) => Promise<boolean>;
  /**
   * Asks a person for a line, without spaces around it; null when there is no terminal to ask at.
   */
  readonly ask: (question: string) => Promise<string | null>;
  /** Aborts when somebody interrupts the command, instead of ending it. */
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

const interrupted = (): AbortSignal => {
  const controller = new AbortController();
  const end = (): void => {
    controller.abort();
  };
  process.once('SIGINT', end);
  process.once('SIGTERM', end);
  return controller.signal;
};

const endpointAt = (url: string): ApprovalsEndpoint =>
  new ApprovalsEndpoint({
    url,
    region: process.env['AWS_REGION'] ?? process.env['AWS_DEFAULT_REGION'],
    clock: systemClock,
  });

/** Only who answers needs the endpoint: it is looked for at the first answer. */
const answersAt = (url: string | undefined): Answers => ({
  give: async (request) => {
    if (url !== undefined && url !== '') return endpointAt(url).give(request);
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

const topicHere = (): string | undefined => {
  const topic = process.env['BATON_TOPIC'];
  return topic?.startsWith('arn:') === true ? topic : undefined;
};

/**
 * A stack of the first release has no route for requests. Its requesters still hold the rights
 * themselves.
 */
const byOwnRights = async (context: Context, request: PersonRequest): Promise<RequestReply> => {
  const topic = topicHere();
  if (topic === undefined && request.want !== 'move') throw notSet('BATON_TOPIC');
  const notify = new Notify({ client: sns(), topic: topic ?? '' });
  return carryOut(await context.whoAmI(), request, { ...context, randomHex, notify });
};

/** A script that only starts moves may have no BATON_APPROVALS_URL: the stack's outputs give it. */
const sendRequest = async (
  context: Context,
  given: string | undefined,
  request: PersonRequest,
): Promise<RequestReply> => {
  try {
    const url = given ?? (await variablesOfStack(context.look.stack))['BATON_APPROVALS_URL'];
    return await endpointAt(url ?? '').request(request);
  } catch (error) {
    // The roles of the first release may not read the outputs either.
    const mayNotRead =
      error instanceof BatonError &&
      error.field === '--stack' &&
      (error.cause as Error | undefined)?.name === 'AccessDenied';
    if (error instanceof RouteMissing || mayNotRead) return byOwnRights(context, request);
    throw error;
  }
};

const lookHere = (home: Home, keyId: string): StackLook =>
  lookBySdk({
    elsewhere: elsewhere({ home, sts: sts(), purpose: 'doctor' }, (place) => ({
      ssm: ssm(place),
      ec2: ec2(place),
    })),
    clients: {
      ssm: ssm(),
      kms: kms(),
      cloudwatch: cloudwatch(),
      sns: sns(),
      scheduler: scheduler(),
      sts: sts(),
      ec2: ec2(),
      lambda: lambda(),
    },
    stack: home.stack,
    keyId,
    topic: topicHere(),
    clock: systemClock,
  });

/** @throws BatonError InputInvalid when BATON_KMS_KEY or BATON_STATE_MACHINE is not set. */
export const contextFromEnvironment = (output: Output): Context => {
  const found = environment.safeParse(process.env);
  if (!found.success) throw notSet(String(found.error.issues[0]?.path[0] ?? 'environment'));
  const client = dynamo();
  const table = found.data.BATON_TABLE;
  const identity = sts();
  const home = homeBy(found.data.BATON_STATE_MACHINE, found.data.BATON_KMS_KEY);
  const context: Context = {
    table: { client, table },
    lease: new LeaseStore({ client, table }),
    records: new Records({ client, table }),
    limits: new StartsSeen({ client, table }),
    arbiter: new ArbiterStore({ client, table }),
    members: new MemberStore({ client, table }),
    approvals: new Approvals({ client, table }),
    answers: answersAt(found.data.BATON_APPROVALS_URL),
    alertTests: new AlertTests({ client, table }),
    fenceTests: new FenceTests({ client, table }),
    fenceTester: new FenceTester({
      client: lambda(),
      name: `${home.stack}-fence-test`,
    }),
    tableCheck: new TableCheck({ client, table }),
    chains,
    look: lookHere(home, found.data.BATON_KMS_KEY),
    keys: new Keys({ client: kms(), keyId: found.data.BATON_KMS_KEY }),
    kmsKeys: new KmsKeys({ clientFor: kms }),
    workflow: new Workflow({ client: sfn(), stateMachine: found.data.BATON_STATE_MACHINE }),
    requests: {
      request: (request) => sendRequest(context, found.data.BATON_APPROVALS_URL, request),
    },
    secrets: new StackSecrets({
      ssm: ssm(),
      kms: kms(),
      stack: home.stack,
      clock: systemClock,
    }),
    clock: systemClock,
    output,
    whoAmI: () => whoAmI(identity),
    confirm: confirmAtTerminal,
    ask: askAtTerminal,
    interrupted,
  };
  return context;
};

/** @throws BatonError InputInvalid when credentials, Region or stack are missing. */
export const connect = async (output: Output, options: GlobalOptions): Promise<Context> => {
  await loadSettings(options);
  return contextFromEnvironment(output);
};

export const parseValidator = (text: string): ValidatorId =>
  parseWith(validatorId, text, { what: 'VALIDATOR', code: 'InputInvalid' });

const words = z.string().overwrite(oneLine).min(1).max(1_000);

/**
 * What a person states, as the records can hold it.
 * @throws BatonError InputInvalid: an item that is longer could be written and never read.
 */
export const parseWords = (text: string, option: string): string =>
  parseWith(words, text, { what: option, code: 'InputInvalid', fix: `Shorten ${option}.` });

/** @throws BatonError ApprovalInvalid unless `--yes` was given, or the person agrees. */
export const requireYes = async (
  { confirm }: Pick<Context, 'confirm'>,
  yes: boolean | undefined,
  question: string,
  word?: string,
): Promise<void> => {
  if (yes || (await confirm(question, word))) return;
  throw new BatonError('ApprovalInvalid', 'nothing was changed: it was not confirmed', {
    fix: 'Add --yes to skip the confirmation.',
  });
};

/** @throws BatonError ValidatorUnknown. */
export const configOf = async (
  { records }: Pick<Context, 'records'>,
  validator: ValidatorId,
): Promise<{ config: ValidatorConfig; hash: string }> => {
  const found = await records.readConfig(validator);
  if (!found) {
    throw new BatonError('ValidatorUnknown', `no validator ${validator} is configured`, {
      fix: 'Type `baton status` for the known ones, or `baton apply validators.yaml` to add it.',
    });
  }
  return found;
};

/** @throws BatonError NothingToMove: with custody gate every member signs. */
export const needRelease = ({ id, custody }: ValidatorConfig): void => {
  if (custody === 'release') return;
  throw new BatonError(
    'NothingToMove',
    `${id} has custody gate: every member signs, so there is nothing to move`,
    { fix: `baton gate show ${id}` },
  );
};

export { nodeLabel } from '../core/config/config.ts';
