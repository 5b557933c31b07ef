import { validatorId, type ValidatorId } from '../safety/ids.ts';
import { epochMs, type EpochMs } from '../safety/time.ts';

/**
 * The ids of the self-test's throwaway validators. IAM and the key policy confine the self-test to
 * this prefix, and statemachines/failover.asl.json repeats it.
 */
export const throwawayPrefix = 'baton-self-test-';

/** True for a throwaway validator's id, and for the names of its executions. */
export const isThrowaway = (id: string): boolean => id.startsWith(throwawayPrefix);

export const reservedIdMessage = `ids that start with ${throwawayPrefix} are reserved for baton doctor --self-test`;

/** The id contains its creation time, so that a later run can tell whether it is abandoned. */
export const createThrowawayId = (nowMs: EpochMs, randomHex: string): ValidatorId =>
  validatorId.parse(`${throwawayPrefix}${Math.floor(nowMs / 1_000)}-${randomHex}`);

export const getCreationTime = (id: ValidatorId): EpochMs =>
  epochMs((Number.parseInt(id.slice(throwawayPrefix.length), 10) || 0) * 1_000);
