import type { LocalKms } from '../../../../local/aws/kms.ts';
import type { Services } from './clients.ts';
import { callKms } from './kms.ts';
import { denied, isAllowedForOperator } from './permissions.ts';
import type { SimSsm } from './ssm.ts';
import type { World } from '../world.ts';

/** A world's AWS services. They enforce permissions, and show the checkers what was called. */
export const createServices = (world: World, kms: LocalKms, ssm: SimSsm): Services => ({
  dynamo: (action, input, caller) => {
    if (caller.actor === 'person' && !isAllowedForOperator(action, input, caller.arn))
      throw denied(caller, action);
    return world.table.handle(action, input, caller.actor, world.getWritableKeys(caller.arn));
  },
  kms: (action, input, caller) => {
    const response = callKms(kms, action, input, caller.arn);
    if (action === 'Decrypt') {
      const context = input['EncryptionContext'] as Record<string, string>;
      world.validator(String(context['validator'])).checker.onDecrypt(caller.arn, context);
    }
    return response;
  },
  ssm: (action, input, _caller, staleMs) => {
    if (action === 'SendCommand' && input['DocumentName'] === 'baton-fence') {
      const { Validator, Term } = input['Parameters'] as Record<string, string[]>;
      const { checker } = world.validator(String(Validator));
      checker.onFenceCommand(String(input['InstanceIds']), Number(Term));
    }
    return ssm.serve(action, input, staleMs);
  },
  ec2: (action, input, _caller, staleMs) => world.ec2.serve(action, input, staleMs),
  sfn: (action, input, caller, staleMs) => {
    if (action === 'SendTaskSuccess' && caller.actor !== 'Answer') throw denied(caller, action);
    return world.states.serve(action, input, staleMs);
  },
  iam: (action, input) => world.iam.serve(action, input),
  sns: (action, input) => world.topic.serve(action, input),
});
