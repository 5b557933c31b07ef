import { join } from 'node:path';
import { isSameSite } from '../core/config/site.ts';
import { durationMs, type Clock } from '../core/safety/time.ts';
import { randomHex } from '../adapters/os/clock.ts';
import type { TaskCall } from './asl/interpreter.ts';
import { type TaskReply, TaskTokens } from './asl/tokens.ts';
import { startApprovalsApi } from './aws/approvals-api.ts';
import { startDynamoFront } from './aws/dynamo-front.ts';
import { localEc2 } from './aws/ec2.ts';
import { alarmEvent, endEvent, targetsOf } from './aws/events.ts';
import { LocalKms } from './aws/kms.ts';
import { secureParameterOf } from './aws/parameters.ts';
import { startAwsServer, type AwsServer, type OnCall, type Service } from './aws/server.ts';
import { atEachSite, homeOnly, homeSite, namedIn } from './aws/sites.ts';
import { localSns, localSts, type Published } from './aws/small.ts';
import { documentOf, LocalSsm } from './aws/ssm.ts';
import { localCloudFormation, localCloudWatch, localLambda, localScheduler } from './aws/stack.ts';
import { LocalStates } from './aws/states.ts';
import { Deliveries, publishedBy, subscriptionsOf } from './aws/subscriptions.ts';
import { account, region, stack, type Artifacts, type Deployment } from './deployment.ts';
import { startDynamo } from './dynamo.ts';
import { LambdaPool } from './lambda/pool.ts';
import type { Machines } from './machines.ts';
import { ownPace, type CloudPace } from './pace.ts';
import { runSchedules } from './schedules.ts';
import type { Resolved } from './template/index.ts';

/**
 * AWS on one machine: what template.yaml makes of the code, behind loopback endpoints that the
 * unmodified SDK speaks to.
 */

const sessionOf = (role: string, session: string): string =>
  `arn:aws:sts::${account}:assumed-role/${role}/${session}`;
export const people = {
  custodian: sessionOf(`${stack}-custodian`, 'kim'),
  requester: sessionOf(`${stack}-requester`, 'robin'),
  approver: sessionOf(`${stack}-approver`, 'alex'),
  second: sessionOf(`${stack}-approver`, 'sam'),
} as const;
/** Each node has a role of its own. */
export const nodePrincipal = (node: string): string => sessionOf(`baton-node-${node}`, node);

const mayMove = ['ReEncryptFrom', 'ReEncryptTo', 'CreateGrant'];

const keyPolicyOf = ({ functions }: Deployment): Record<string, readonly string[]> => ({
  [people.custodian]: ['GenerateDataKey', ...mayMove],
  ...Object.fromEntries(
    functions
      .filter(
        ({ logicalId }) => logicalId === 'ReleaseKeyFunction' || logicalId === 'ReinstateFunction',
      )
      .map(({ principal }) => [principal, mayMove]),
  ),
});

export interface Cloud {
  readonly clock: Clock;
  readonly deployment: Deployment;
  readonly endpoints: Readonly<Record<string, string>>;
  /** Where people answer, as `BATON_APPROVALS_URL`. */
  readonly approvalsUrl: string;
  readonly published: readonly Published[];
  readonly states: LocalStates;
  readonly kms: LocalKms;
  readonly lambda: LambdaPool;
  credentials(arn: string): { accessKeyId: string; secretAccessKey: string };
  /**
   * A CloudWatch alarm of this name goes to ALARM: its event goes where the template's rules send
   * it.
   */
  ring(alarm: string): Promise<void>;
  /**
   * Starts every schedule of the template, at once and then at its rate; settles when the functions
   * that they keep warm are.
   */
  startSchedules(): Promise<void>;
  close(): Promise<void>;
}

export interface CloudOptions {
  readonly dir: string;
  readonly clock: Clock;
  readonly machines: Machines;
  readonly artifacts: Artifacts;
  /** The stacks beside the home stack, in any account and Region. */
  readonly stacks?: () => readonly Resolved[];
  /** Adds services, or stands before the cloud's own. */
  readonly extend?: (own: readonly Service[]) => Service[];
  /** Judges every call to a service before it is served. */
  readonly onCall?: OnCall;
  readonly pace?: CloudPace;
  /** Gets what a subscriber of the topic gets. */
  readonly onPublish?: (one: Published) => void;
  /** Where Slack is, and the content of its parameter. */
  readonly slack?: { readonly url: string; readonly parameter: string };
  /** Content of the relay's parameter: its webhooks may go to this machine alone. */
  readonly relay?: string;
}

const credentialsEnv = (of: {
  accessKeyId: string;
  secretAccessKey: string;
}): Record<string, string> => ({
  AWS_ACCESS_KEY_ID: of.accessKeyId,
  AWS_SECRET_ACCESS_KEY: of.secretAccessKey,
});

/** How the SDK finds the services: by its own variables. */
export const endpointsOf = (dynamo: string, aws: AwsServer): Record<string, string> => ({
  AWS_ENDPOINT_URL_DYNAMODB: dynamo,
  ...Object.fromEntries(
    ['SFN', 'SSM', 'KMS', 'EC2', 'SNS', 'STS'].map((service) => [
      `AWS_ENDPOINT_URL_${service}`,
      aws.endpoint,
    ]),
  ),
});

const replyOf = async (
  call: TaskCall,
  cloud: { lambda: LambdaPool; onPublish: (one: Published) => void },
): Promise<TaskReply> => {
  const args = call.args as Record<string, unknown>;
  if (call.resource === 'arn:aws:states:::sns:publish') {
    cloud.onPublish(publishedBy(args));
    return { ok: true, result: { MessageId: 'local' } };
  }
  if (!call.resource.startsWith('arn:aws:states:::lambda:invoke')) {
    return { ok: false, error: 'States.Runtime', cause: `${call.resource} is not served here` };
  }
  const name = String(args['FunctionName']).split(':function:')[1] ?? '';
  const result = await cloud.lambda.invoke(name, args['Payload']);
  if (result.ok) {
    const answered = {
      StatusCode: 200,
      ExecutedVersion: '$LATEST',
      SdkResponseMetadata: { RequestId: randomHex(16) },
    };
    return { ok: true, result: { Payload: result.payload, ...answered } };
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

const ssmOf = (options: CloudOptions, deployment: Deployment, signal: AbortSignal): Service => {
  const { clock, stacks = () => [] } = options;
  const parameters = Object.entries({
    slack: options.slack?.parameter,
    relay: options.relay,
  }).flatMap(([name, value]) =>
    value === undefined ? [] : [secureParameterOf(deployment, `/${stack}/${name}`, value)],
  );
  return atEachSite(options.machines, (machines, site) => {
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
          ...namedIn(
            stacks().filter((one) => isSameSite(one, site)),
            'AWS::SSM::Document',
          ),
        ].map(([name, { Content: content }]) => ({ name, content }));
        return Object.fromEntries(
          [...(isHome ? deployment.documents : []), ...added].map(({ name, content }) => [
            name,
            documentOf(content),
          ]),
        );
      },
    });
  });
};

const servicesOf = (
  options: CloudOptions,
  deployment: Deployment,
  of: {
    readonly published: Published[];
    readonly signal: AbortSignal;
    readonly open: AwsServer['principal'];
  },
) => {
  const { clock, pace = ownPace, stacks = () => [] } = options;
  const tokens = new TaskTokens(() => randomHex(40));
  const late: { lambda: LambdaPool | null; approvalsUrl: string } = {
    lambda: null,
    approvalsUrl: '',
  };
  const deliveries = new Deliveries(subscriptionsOf(deployment), {
    clock,
    invoke: async (name, event) => late.lambda?.invoke(name, event) ?? notStarted,
    randomHex,
    signal: of.signal,
  });
  const onPublish = (one: Published): void => {
    of.published.push(one);
    options.onPublish?.(one);
    deliveries.publish(one);
  };
  const invoke = async (call: TaskCall): Promise<TaskReply> => {
    await clock.sleep(durationMs(pace.betweenTasksMs));
    return late.lambda
      ? replyOf(call, { lambda: late.lambda, onPublish })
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
    // Best effort, as EventBridge delivers it; what a function makes of it is in its log.
    for (const name of targetsOf(deployment, event)) void late.lambda?.invoke(name, event);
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
    policy: keyPolicyOf(deployment),
    grantDelayMs: 300_000,
  });
  const atHome = [
    states,
    kms,
    localSns(
      onPublish,
      // Whoever runs the cloud gets every message too.
      ['person', ...subscriptionsOf(deployment).keys()].map(
        (one) => `${deployment.topicArn}:${one}`,
      ),
    ),
    localCloudFormation(deployment, () => late.approvalsUrl),
    localCloudWatch(deployment, clock),
    localScheduler(deployment),
    localLambda(deployment, async (name, event) => late.lambda?.invoke(name, event) ?? notStarted),
  ];
  const all = [
    ...atHome.map(homeOnly),
    localSts({ clock, open: of.open, stacks: () => [deployment.resolved, ...stacks()] }),
    atEachSite(options.machines, (machines) =>
      localEc2({ machines, clock, settleMs: pace.settleMs, lagMs: pace.settleMs }),
    ),
    ssmOf(options, deployment, of.signal),
  ];
  return { states, kms, all, late };
};

export const startCloud = async (options: CloudOptions): Promise<Cloud> => {
  const { clock, dir, onCall, artifacts } = options;
  const { deployment, bundles } = artifacts;
  const dynamo = await startDynamo(deployment.table);
  const published: Published[] = [];
  const stop = new AbortController();
  const { states, kms, all, late } = servicesOf(options, deployment, {
    published,
    signal: stop.signal,
    open: (arn) => aws.principal(arn),
  });
  const aws: AwsServer = await startAwsServer(options.extend?.(all) ?? all, onCall);
  const front = onCall
    ? await startDynamoFront({
        upstream: dynamo.endpoint,
        callerOf: (request) => aws.callerOf(request),
        onCall,
      })
    : null;
  const endpoints = endpointsOf(front?.endpoint ?? dynamo.endpoint, aws);
  const credentialsOf = (arn: string): Record<string, string> => credentialsEnv(aws.principal(arn));
  const slackEnv = options.slack ? { LOCAL_SLACK_URL: options.slack.url } : {};
  const pool = new LambdaPool({
    clock,
    logFile: join(dir, 'functions.log'),
    functions: deployment.functions.map(
      ({ name, variables, timeoutMs, principal, handler: [, exported] }) => ({
        name,
        file: bundles.find((one) => one.name === name)?.file ?? '',
        exported,
        env: {
          ...variables,
          ...endpoints,
          ...slackEnv,
          ...credentialsOf(principal),
          AWS_REGION: region,
          BATON_RELAY_REACH: 'loopback',
        },
        timeoutMs,
      }),
    ),
  });
  late.lambda = pool;
  await pool.start();
  const nameOf = (id: string): string | undefined =>
    deployment.functions.find(({ logicalId }) => logicalId === id)?.name;
  const [answer = '', slack] = [nameOf('AnswerFunction'), nameOf('SlackFunction')];
  const api = await startApprovalsApi({
    region,
    clock,
    holder: (key) => aws.holder(key),
    invoke: (event) => pool.invoke(answer, event),
    invokeRequest: (event) => pool.invoke(nameOf('TakeRequestFunction') ?? '', event),
    invokeSlack: slack === undefined ? undefined : (event) => pool.invoke(slack, event),
  });
  late.approvalsUrl = api.url;
  return {
    clock,
    deployment,
    endpoints,
    approvalsUrl: api.url,
    published,
    states,
    kms,
    lambda: pool,
    credentials: (arn) => aws.principal(arn),
    ring: async (alarm) => {
      const at = new Date(clock.epochMs()).toISOString();
      const event = alarmEvent({
        id: randomHex(16),
        alarm,
        region,
        account,
        at,
        reason: 'Threshold crossed: no signature.',
      });
      await Promise.all(targetsOf(deployment, event).map((name) => pool.invoke(name, event)));
    },
    startSchedules: () => runSchedules(deployment, pool, clock, stop.signal),
    close: async () => {
      stop.abort();
      await states.stopAll();
      await api.close();
      await pool.close();
      await aws.close();
      await front?.close();
      await dynamo.close();
    },
  };
};
