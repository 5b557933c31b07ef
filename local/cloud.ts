import { join } from 'node:path';
import { formatFailure, setFailureLog, throttleFailures } from '../adapters/os/failure-log.ts';
import { isSameSite } from '../core/config/site.ts';
import { durationMs, type Clock } from '../core/safety/time.ts';
import { randomHex } from '../adapters/os/clock.ts';
import type { TaskCall } from './asl/interpreter.ts';
import { type TaskReply, TaskTokens } from './asl/tokens.ts';
import { startApprovalsApi, type ApprovalsApiOptions } from './aws/approvals-api.ts';
import { startDynamoFront } from './aws/dynamo-front.ts';
import { localEc2 } from './aws/ec2.ts';
import { alarmEvent, endEvent, findTargets } from './aws/events.ts';
import { localIam } from './aws/iam.ts';
import { LocalKms } from './aws/kms.ts';
import { createSecureParameter } from './aws/parameters.ts';
import { startAwsServer, type AwsServer, type OnCall, type Service } from './aws/server.ts';
import { perSite, homeOnly, homeSite, findResourcesByType } from './aws/sites.ts';
import { localSns, localSts, type Published, type Subscriber } from './aws/sts-sns.ts';
import { parseDocument, LocalSsm } from './aws/ssm.ts';
import { localCloudFormation, localLambda, localScheduler } from './aws/stack.ts';
import { LocalStates } from './aws/states.ts';
import { Deliveries, toPublished, listSubscriptions } from './aws/subscriptions.ts';
import { commandPolls, throttlePolls } from './aws/throttle.ts';
import { account, region, stack, type Artifacts, type Deployment } from './deployment.ts';
import { startDynamo } from './dynamo.ts';
import { LambdaPool } from './lambda/pool.ts';
import type { Machines } from './machines.ts';
import { createMonitoring, type Monitoring } from './monitoring.ts';
import { ownPace, type CloudPace } from './pace.ts';
import { runSchedules, warmUp } from './schedules.ts';
import type { Resolved } from './template/index.ts';

/**
 * AWS on one machine: what template.yaml deploys, behind loopback endpoints that the unmodified SDK
 * calls.
 */

const toSessionArn = (role: string, session: string): string =>
  `arn:aws:sts::${account}:assumed-role/${role}/${session}`;
export const operatorArns = {
  custodian: toSessionArn(`${stack}-custodian`, 'kim'),
  requester: toSessionArn(`${stack}-requester`, 'robin'),
  approver: toSessionArn(`${stack}-approver`, 'alex'),
  second: toSessionArn(`${stack}-approver`, 'sam'),
} as const;
/** Each node has a role of its own. */
export const nodePrincipal = (node: string): string => toSessionArn(`baton-node-${node}`, node);

const keyMoveActions = ['ReEncryptFrom', 'ReEncryptTo', 'CreateGrant'];
const custodianActions = ['GenerateDataKey', ...keyMoveActions];
const actionsByFunction: Readonly<Record<string, readonly string[]>> = {
  ReleaseKeyFunction: keyMoveActions,
  ReinstateFunction: keyMoveActions,
  PruneFunction: ['ListGrants', 'RevokeGrant'],
};

const buildKeyPolicy = ({
  functions,
  resolved,
}: Deployment): Record<string, readonly string[]> => ({
  [toSessionArn(`${stack}-custodian`, '*')]: custodianActions,
  ...(resolved.conditions['OnePerson'] && {
    [toSessionArn(`${stack}-operator`, '*')]: custodianActions,
  }),
  [toSessionArn(`${stack}-self-test`, `${stack}-self-test`)]: ['GenerateDataKey', 'ListGrants'],
  ...Object.fromEntries(
    functions.flatMap(({ logicalId, principal }) => {
      const actions = actionsByFunction[logicalId];
      return actions ? [[principal, actions]] : [];
    }),
  ),
});

export interface Cloud {
  readonly clock: Clock;
  readonly deployment: Deployment;
  readonly endpoints: Readonly<Record<string, string>>;
  /** The approvals endpoint, for `BATON_APPROVALS_URL`. */
  readonly approvalsUrl: string;
  readonly published: readonly Published[];
  readonly states: LocalStates;
  readonly kms: LocalKms;
  readonly lambda: LambdaPool;
  readonly monitoring: Monitoring;
  /** The topic's subscriptions. The first is the process that runs the cloud. */
  readonly subscribers: readonly Subscriber[];
  readonly credentials: AwsServer['principal'];
  /**
   * Puts the CloudWatch alarm of this name into ALARM, and routes its event by the template's
   * rules.
   */
  triggerAlarm(alarm: string): Promise<void>;
  /** Warms the functions up ahead of their schedules. */
  warmUp(): Promise<void>;
  /**
   * Starts every schedule of the template, immediately and then at its rate. Resolves once the
   * first warm-ups have finished.
   */
  startSchedules(): Promise<void>;
  close(): Promise<void>;
}

export interface CloudOptions {
  readonly dir: string;
  readonly clock: Clock;
  readonly machines: Machines;
  readonly artifacts: Artifacts;
  /** Stacks other than the home stack, in any account and Region. */
  readonly stacks?: () => readonly Resolved[];
  /** Adds services, or wraps the cloud's own. */
  readonly extend?: (own: readonly Service[]) => Service[];
  /** Authorizes every call before it is served. */
  readonly onCall?: OnCall;
  readonly mayPost?: ApprovalsApiOptions['mayPost'];
  readonly pace?: CloudPace;
  /** Lowers the CPU priority of the functions' processes. */
  readonly nice?: number | undefined;
  /** Receives every message on the topic. */
  readonly onPublish?: (message: Published) => void;
  /** Slack's URL, and the content of its parameter. */
  readonly slack?: { readonly url: string; readonly parameter: string };
  /** The content of the relay's parameter. Its webhooks may go only to this machine. */
  readonly relay?: string;
}

const credentialsEnv = (credentials: {
  accessKeyId: string;
  secretAccessKey: string;
}): Record<string, string> => ({
  AWS_ACCESS_KEY_ID: credentials.accessKeyId,
  AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
});

/** The environment variables that point the SDK at the local services. */
export const buildEndpoints = (dynamo: string, aws: AwsServer): Record<string, string> => ({
  AWS_ENDPOINT_URL_DYNAMODB: dynamo,
  ...Object.fromEntries(
    ['SFN', 'SSM', 'KMS', 'EC2', 'SNS', 'STS', 'IAM', 'CLOUDWATCH', 'CLOUDWATCH_LOGS'].map(
      (service) => [`AWS_ENDPOINT_URL_${service}`, aws.endpoint],
    ),
  ),
});

const runTask = async (
  call: TaskCall,
  cloud: { lambda: LambdaPool; onPublish: (message: Published) => void },
): Promise<TaskReply> => {
  const args = call.args as Record<string, unknown>;
  if (call.resource === 'arn:aws:states:::sns:publish') {
    cloud.onPublish(toPublished(args));
    return { ok: true, result: { MessageId: 'local' } };
  }
  if (!call.resource.startsWith('arn:aws:states:::lambda:invoke')) {
    return { ok: false, error: 'States.Runtime', cause: `${call.resource} is not served here` };
  }
  const name = String(args['FunctionName']).split(':function:')[1] ?? '';
  const result = await cloud.lambda.invoke(name, args['Payload']);
  if (result.ok) {
    const metadata = {
      StatusCode: 200,
      ExecutedVersion: '$LATEST',
      SdkResponseMetadata: { RequestId: randomHex(16) },
    };
    return { ok: true, result: { Payload: result.payload, ...metadata } };
  }
  return {
    ok: false,
    error: result.errorType,
    cause: JSON.stringify({ errorMessage: result.errorMessage, errorType: result.errorType }),
  };
};

const notStarted = {
  ok: false,
  errorType: 'Lambda.ServiceException',
  errorMessage: 'not started',
} as const;

const createSsm = (options: CloudOptions, deployment: Deployment, signal: AbortSignal): Service => {
  const { clock, stacks = () => [] } = options;
  const parameters = Object.entries({
    slack: options.slack?.parameter,
    relay: options.relay,
  }).flatMap(([name, value]) =>
    value === undefined ? [] : [createSecureParameter(deployment, `/${stack}/${name}`, value)],
  );
  return perSite(options.machines, (machines, site) => {
    const isHome = isSameSite(site, homeSite);
    return new LocalSsm({
      machines,
      clock,
      visibleAfterMs: 100,
      beginsAfterMs: options.pace?.commandBeginsMs,
      parameters: isHome ? parameters : [],
      signal,
      get documents() {
        const added = [
          ...findResourcesByType(
            stacks().filter((deployed) => isSameSite(deployed, site)),
            'AWS::SSM::Document',
          ),
        ].map(([name, { Content: content }]) => ({ name, content }));
        return Object.fromEntries(
          [...(isHome ? deployment.documents : []), ...added].map(({ name, content }) => [
            name,
            parseDocument(content),
          ]),
        );
      },
    });
  });
};

const listSubscribers = (deployment: Deployment): Subscriber[] =>
  [
    { protocol: 'email', endpoint: 'operator@example.com' },
    ...listSubscriptions(deployment).map(({ name }) => ({
      protocol: 'lambda',
      endpoint: `arn:aws:lambda:${region}:${account}:function:${name}`,
    })),
  ].map((item, index) => ({ ...item, arn: `${deployment.topicArn}:${index}`, isConfirmed: true }));

const createServices = (
  options: CloudOptions,
  deployment: Deployment,
  shared: {
    readonly published: Published[];
    readonly signal: AbortSignal;
    readonly open: AwsServer['principal'];
    readonly listPrincipals: AwsServer['listPrincipals'];
  },
) => {
  const { clock, pace = ownPace, stacks = () => [] } = options;
  const tokens = new TaskTokens(() => randomHex(40));
  const late: { lambda: LambdaPool | null; approvalsUrl: string } = {
    lambda: null,
    approvalsUrl: '',
  };
  const deliveries = new Deliveries(listSubscriptions(deployment), {
    clock,
    invoke: async (name, event) => late.lambda?.invoke(name, event) ?? notStarted,
    randomHex,
    signal: shared.signal,
  });
  const onPublish = (message: Published): void => {
    shared.published.push(message);
    options.onPublish?.(message);
    deliveries.publish(message);
  };
  const invoke = async (call: TaskCall): Promise<TaskReply> => {
    await clock.sleep(durationMs(pace.betweenTasksMs));
    return late.lambda
      ? runTask(call, { lambda: late.lambda, onPublish })
      : { ok: false, error: 'Lambda.ServiceException', cause: 'not started' };
  };
  const random = (): number => Number.parseInt(randomHex(4), 16) / 2 ** 32;
  const onEnd = (detail: Readonly<Record<string, unknown>>): void => {
    const event = endEvent({
      id: randomHex(16),
      region,
      account,
      at: new Date(clock.epochMs()).toISOString(),
      detail,
    });
    // Best effort, like EventBridge. A function's result is only in its log.
    for (const name of findTargets(deployment, event)) void late.lambda?.invoke(name, event);
  };
  const states = new LocalStates({
    arn: deployment.stateMachineArn,
    definition: deployment.definition,
    clock,
    tokens,
    invoke,
    random,
    onEnd,
  });
  const kms = new LocalKms({
    clock,
    keyId: deployment.custodyKey,
    // A later deployment can change it.
    get policy() {
      return buildKeyPolicy(deployment);
    },
    grantDelayMs: 300_000,
  });
  const subscribers = listSubscribers(deployment);
  const sns = localSns(onPublish, subscribers);
  const monitoring = createMonitoring({ deployment, clock, sns, onCall: options.onCall });
  const atHome = [
    states,
    kms,
    sns,
    localCloudFormation(deployment, () => late.approvalsUrl),
    monitoring.cloudWatch,
    monitoring.logs,
    localScheduler(deployment),
    localLambda(
      deployment,
      () => late.lambda ?? { invoke: async () => notStarted, concurrencyLimit: 0 },
    ),
  ];
  const all = [
    ...atHome.map(homeOnly),
    localSts({ clock, open: shared.open, stacks: () => [deployment.resolved, ...stacks()] }),
    localIam({ getStack: () => deployment.resolved, listPrincipals: shared.listPrincipals }),
    perSite(options.machines, (machines) =>
      localEc2({ machines, clock, settleMs: pace.settleMs, lagMs: pace.settleMs }),
    ),
    throttlePolls(
      createSsm(options, deployment, shared.signal),
      commandPolls,
      // The SDK's random backoff would decide which proof wins. The simulator fails Fence's polls.
      ({ arn }) => !arn.endsWith(`/${stack}-fence`),
    ),
  ];
  return { states, kms, monitoring, subscribers, all, late };
};

export const startCloud = async (options: CloudOptions): Promise<Cloud> => {
  const { clock, dir, onCall, artifacts } = options;
  const { deployment, bundles } = artifacts;
  const dynamo = await startDynamo(deployment.table);
  const published: Published[] = [];
  const stop = new AbortController();
  const { states, kms, monitoring, subscribers, all, late } = createServices(options, deployment, {
    published,
    signal: stop.signal,
    open: (arn, session) => aws.principal(arn, session),
    listPrincipals: () => aws.listPrincipals(),
  });
  const aws: AwsServer = await startAwsServer(options.extend?.(all) ?? all, onCall);
  const front = onCall
    ? await startDynamoFront({
        upstream: dynamo.endpoint,
        identifyCaller: (request) => aws.identifyCaller(request),
        onCall,
      })
    : null;
  const endpoints = buildEndpoints(front?.endpoint ?? dynamo.endpoint, aws);
  const getCredentialsEnv = (arn: string): Record<string, string> =>
    credentialsEnv(aws.principal(arn));
  const slackEnv = options.slack ? { LOCAL_SLACK_URL: options.slack.url } : {};
  const pool = new LambdaPool({
    clock,
    logFile: join(dir, 'functions.log'),
    listener: monitoring.listener,
    functions: deployment.functions.map(
      ({ name, variables, timeoutMs, principal, handler: [, exported] }) => ({
        name,
        file: bundles.find((bundle) => bundle.name === name)?.file ?? '',
        exported,
        nice: options.nice,
        env: {
          ...variables,
          ...endpoints,
          ...slackEnv,
          ...getCredentialsEnv(principal),
          AWS_REGION: region,
          BATON_RELAY_REACH: 'loopback',
        },
        timeoutMs,
      }),
    ),
  });
  late.lambda = pool;
  setFailureLog(throttleFailures(clock, (failure) => pool.log(formatFailure(failure))));
  await pool.start();
  const getFunctionName = (id: string): string | undefined =>
    deployment.functions.find(({ logicalId }) => logicalId === id)?.name;
  const [answerFunction = '', slack] = [
    getFunctionName('AnswerFunction'),
    getFunctionName('SlackFunction'),
  ];
  const api = await startApprovalsApi({
    region,
    clock,
    mayPost: options.mayPost,
    holder: (key) => aws.holder(key),
    invoke: (event) => pool.invoke(answerFunction, event),
    invokeRequest: (event) => pool.invoke(getFunctionName('TakeRequestFunction') ?? '', event),
    invokeSlack: slack === undefined ? undefined : (event) => pool.invoke(slack, event),
  });
  late.approvalsUrl = api.url;
  for (const { name, variables } of deployment.functions) {
    if ('BATON_APPROVALS_URL' in variables)
      pool.setVariables(name, { BATON_APPROVALS_URL: api.url });
  }
  return {
    clock,
    deployment,
    endpoints,
    approvalsUrl: api.url,
    published,
    states,
    kms,
    lambda: pool,
    monitoring,
    subscribers,
    credentials: (arn, session) => aws.principal(arn, session),
    triggerAlarm: async (alarm) => {
      const at = new Date(clock.epochMs()).toISOString();
      const event = alarmEvent({
        id: randomHex(16),
        alarm,
        region,
        account,
        at,
        reason: 'Threshold crossed: no signature.',
      });
      await Promise.all(findTargets(deployment, event).map((name) => pool.invoke(name, event)));
    },
    warmUp: () => warmUp(deployment, pool),
    startSchedules: () => runSchedules(deployment, pool, clock, stop.signal),
    close: async () => {
      stop.abort();
      setFailureLog(undefined);
      await states.stopAll();
      await api.close();
      await pool.close();
      await aws.close();
      await front?.close();
      await dynamo.close();
    },
  };
};
