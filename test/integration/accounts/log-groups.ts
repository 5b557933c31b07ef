import type { Resolved } from '../../../local/template/index.ts';
import { evaluateAccess } from '../../infra/iam/ask.ts';
import { toLogsRequests } from '../../infra/iam/monitoring-requests.ts';
import { collectPolicies } from '../../infra/iam/stack.ts';
import type { Failure } from './cloudformation.ts';

/** CloudWatch Logs creates an encrypted group only if it and its caller may use the key. */
export const findLogGroupFailure = async (resolved: Resolved): Promise<Failure | undefined> => {
  const stack = collectPolicies(resolved);
  for (const [id, { Type, Properties }] of Object.entries(resolved.resources)) {
    if (Type !== 'AWS::Logs::LogGroup' || Properties['KmsKeyId'] === undefined) continue;
    const call = { action: 'CreateLogGroup', input: { logGroupName: Properties['LogGroupName'] } };
    for (const request of toLogsRequests(stack, { admin: 'administrator' }, call)) {
      if ((await evaluateAccess(stack, request)).allowed) continue;
      const arn = resolved.attribute(id, 'Arn').replace(/:\*$/, '');
      return {
        LogicalResourceId: id,
        ResourceType: Type,
        ResourceStatusReason: `Resource handler returned message: "The specified KMS key does not exist or is not allowed to be used with Arn '${arn}'"`,
      };
    }
  }
  return undefined;
};
