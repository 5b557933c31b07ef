import { stack, type Deployment } from '../deployment.ts';
import type { LambdaPool } from '../lambda/pool.ts';
import { escapeXml, ServiceError, getText, type RestReply, type Service } from './server.ts';

/**
 * Fakes of the AWS calls that describe the deployed stack, derived from the template. Used by
 * `--stack`, `doctor` and `fence-test`.
 */

const requireAction = (served: string, action: string): void => {
  if (action !== served) throw new ServiceError('InvalidAction', `${action} is not served here`);
};

export const localCloudFormation = (
  { resolved }: Deployment,
  approvalsUrl: () => string,
): Service => ({
  target: '2010-05-15',
  handle: async (action, input) => {
    requireAction('DescribeStacks', action);
    const name = getText(input, 'StackName');
    if (name !== stack) {
      throw new ServiceError('ValidationError', `Stack with id ${name} does not exist`);
    }
    const outputs = Object.entries({
      ...resolved.outputs,
      ApprovalsUrl: { Value: approvalsUrl() },
    }).map(
      ([key, { Value }]) =>
        `<member><OutputKey>${key}</OutputKey><OutputValue>${escapeXml(Value)}</OutputValue></member>`,
    );
    const parameters = Object.entries(resolved.parameters).map(
      ([key, value]) =>
        `<member><ParameterKey>${key}</ParameterKey><ParameterValue>${escapeXml(String(value))}</ParameterValue></member>`,
    );
    const header = `<StackName>${stack}</StackName><StackStatus>CREATE_COMPLETE</StackStatus><Parameters>${parameters.join('')}</Parameters>`;
    return `<Stacks><member>${header}<Outputs>${outputs.join('')}</Outputs></member></Stacks>`;
  },
});

export const localScheduler = (deployment: Deployment): Service => ({
  target: 'Scheduler',
  actionAt: (path) => (path === '/schedules' ? 'ListSchedules' : undefined),
  handle: async (_action, input): Promise<RestReply> => {
    // CloudFormation names a schedule STACK-LOGICALID-RANDOM if the template gives no name.
    const Schedules = Object.entries(deployment.resolved.resources)
      .filter(([, { Type }]) => Type === 'AWS::Scheduler::Schedule')
      .map(([id, { Properties: properties }]) => ({
        Name: getText(properties, 'Name') || `${stack}-${id}-LOCAL`,
        State: properties['State'] ?? 'ENABLED',
      }))
      .filter(({ Name }) => Name.startsWith(getText(input, 'NamePrefix')));
    return { body: { Schedules } };
  },
});

const invocation = /^\/2015-03-31\/functions\/([\w-]+)\/invocations$/;

export const localLambda = (
  { functions }: Deployment,
  pool: () => Pick<LambdaPool, 'invoke' | 'concurrencyLimit'>,
): Service => ({
  target: 'Lambda',
  actionAt: (path) => {
    if (path.startsWith('/2016-08-19/account-settings')) return 'GetAccountSettings';
    return invocation.test(path) ? 'Invoke' : undefined;
  },
  handle: async (action, input): Promise<RestReply> => {
    if (action === 'GetAccountSettings') {
      const limit = pool().concurrencyLimit;
      return {
        body: {
          AccountLimit: { ConcurrentExecutions: limit, UnreservedConcurrentExecutions: limit },
        },
      };
    }
    const [, name = ''] = invocation.exec(getText(input, 'path')) ?? [];
    if (!functions.some((deployed) => deployed.name === name)) {
      throw new ServiceError('ResourceNotFoundException', `Function not found: ${name}`);
    }
    const result = await pool().invoke(name, JSON.parse(getText(input, 'body') || '{}'));
    if (result.ok) return { body: result.payload };
    const { errorType, errorMessage } = result;
    if (errorType === 'Lambda.TooManyRequestsException') {
      throw new ServiceError('TooManyRequestsException', errorMessage);
    }
    return { body: { errorType, errorMessage }, headers: { 'x-amz-function-error': 'Unhandled' } };
  },
});
