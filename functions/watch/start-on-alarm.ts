import { createHash } from 'node:crypto';
import { BatonError } from '../../core/errors.ts';
import { failoverName } from '../../core/failover/execution-names.ts';
import { validatorId, type ValidatorId } from '../../core/safety/ids.ts';
import { requireConfig } from '../queries/validator.ts';
import { startOnAlarm as contract } from '../contract.ts';
import { createHandler, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { startAutomaticFailover, notifyHeldBack } from './hourly-limit.ts';

const maxReasonLength = 1_000;

const parseValidatorId = (alarm: string, prefix: string): ValidatorId => {
  const parsed = validatorId.safeParse(alarm.startsWith(prefix) ? alarm.slice(prefix.length) : '');
  if (parsed.success) return parsed.data;
  throw new BatonError('ValidatorUnknown', `the alarm ${alarm} names no validator`, {
    field: 'detail.alarmName',
    fix: `Name the alarm ${prefix} and then the validator, as baton status shows it.`,
  });
};

/**
 * Starts one execution per event, however often the event is delivered. Assess decides whether
 * anything may be moved.
 */
export const startOnAlarm: Task<
  typeof contract,
  'clock' | 'randomHex' | 'records' | 'lease' | 'limits' | 'workflow' | 'notify' | 'alarmPrefix'
> = async (input, deps, signal) => {
  const { alarmName, state } = input.detail;
  if (state.value !== 'ALARM') {
    return {
      execution: null,
      sentence: `The alarm ${alarmName} is ${state.value}: nothing to do.`,
    };
  }
  const { config } = await requireConfig(
    deps,
    parseValidatorId(alarmName, deps.alarmPrefix),
    signal,
  );
  if (config.custody === 'gate') {
    return {
      execution: null,
      sentence: `${config.id} is active-active (custody: gate). Every member signs, so there is nothing to move.`,
    };
  }
  const lease = await deps.lease.read(config.id, signal);
  if (!lease) {
    throw new BatonError('LeaseMissing', `${config.id} has no lease`, {
      fix: 'baton apply validators.yaml',
    });
  }
  const episode = `alarm-${createHash('sha256').update(input.id).digest('hex').slice(0, 12)}`;
  // The event may be redelivered after its own execution has taken the next term, which would give
  // it a different execution name.
  if (lease.claim.endsWith(`.${episode}`)) {
    return { execution: lease.claim, sentence: `This event has started ${lease.claim} before.` };
  }
  const name = failoverName({ validator: config.id, term: lease.term, episode });
  const reason =
    (state.reason ?? '').slice(0, maxReasonLength).toWellFormed() || 'The alarm gave no reason.';
  const outcome = await startAutomaticFailover(
    deps,
    { config, name, cause: { kind: 'alarm', by: alarmName, reason } },
    signal,
  );
  if (outcome === 'started') {
    return { execution: name, sentence: `Started ${name} because ${alarmName} fired.` };
  }
  if (outcome === 'before' || outcome === 'later') {
    return { execution: name, sentence: `This event has started ${name} before.` };
  }
  await notifyHeldBack(deps, { held: outcome, config, share: null }, signal);
  return {
    execution: null,
    sentence: `${alarmName} fired, but ${config.id} is not moved. ${outcome.sentence}`,
  };
};

export const handler = createHandler({ name: 'StartOnAlarm', ...contract }, startOnAlarm, {
  clock: make.clock,
  randomHex: make.randomHex,
  records: make.records,
  lease: make.lease,
  limits: make.limits,
  workflow: make.workflow,
  notify: make.notify,
  alarmPrefix: make.alarmPrefix,
  metrics: make.metrics,
});
