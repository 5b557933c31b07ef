import { z } from 'zod';
import { getChain } from '../../../chains/registries/chains.ts';
import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { findUnavailability } from '../../../core/failover/placement/placement.ts';
import { isStandbySigning } from '../../../core/failover/readiness/distinct-keys.ts';
import { explainNotReady, moveKinds } from '../../../core/failover/readiness/standby.ts';
import { tryParseJson } from '../../../core/parse.ts';
import { executionName, nodeId, type ValidatorId } from '../../../core/safety/ids.ts';
import type { Lease } from '../../../core/safety/lease.ts';
import { chooseStartingWatermark } from '../../../core/safety/starting-watermark.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { rejectMonitored } from '../../../functions/queries/validator.ts';
import type { Context } from '../context.ts';
import { observedValue } from '../../../core/observed.ts';
import {
  suggestPolicyChanges,
  predictEvidence,
} from '../../../core/failover/readiness/proof-outlook.ts';
import { readMachines, readClients } from '../checks/read.ts';
import type { RecoveryState } from './next-step.ts';
import { observeNamedValidator, getHolderFacts } from '../validator-state.ts';
import { predictFailover } from '../../../core/failover/assess/predict.ts';

/**
 * Reads what a recovery depends on: what Assess reads, what AWS reports about the lost machine, and
 * any running execution.
 */

export interface RecoveryReading {
  readonly state: RecoveryState;
  readonly floor: Watermark | null;
  /** The holder's name. */
  readonly from: string;
  /** With distinct keys, the chain's signatures are then not the holder's. */
  readonly isStandbySigning: boolean;
}

const executionInput = z.looseObject({ to: nodeId.optional(), notBefore: z.string().optional() });

/** @throws BatonError LeaseMissing. */
export const requireLease = async (context: Context, validator: ValidatorId): Promise<Lease> => {
  const lease = await context.lease.read(validator);
  if (lease) return lease;
  await rejectMonitored(context, validator);
  throw new BatonError('LeaseMissing', `${validator} is not enrolled`, {
    fix: 'baton apply validators.yaml',
  });
};

/**
 * The execution that is moving this validator now. A HELD term can have one too, which is waiting
 * for approval. One that is waiting for its window does not count.
 */
const findRunningMove = async (
  context: Context,
  lease: Lease,
  claimRunning: boolean,
): Promise<RecoveryState['running']> => {
  if (lease.phase !== 'HELD') {
    return claimRunning ? { execution: lease.claim, to: lease.candidate } : null;
  }
  const termPrefix = `${lease.validator}.t${lease.term}.`;
  for (const { name } of await context.workflow.list({ running: true })) {
    const execution = executionName.safeParse(name).data;
    if (execution === undefined || !name.startsWith(termPrefix)) continue;
    const [first] = await context.workflow.fullHistory(execution);
    const input = tryParseJson(executionInput, String(first?.details['input']));
    if (input?.notBefore === undefined) return { execution, to: input?.to ?? null };
  }
  return null;
};

/**
 * The configuration always contains the holder, because `apply` refuses a file without it.
 * @throws BatonError HolderUnknown.
 */
const requireHolderNode = (config: ValidatorConfig, { holder }: Lease): NodeConfig => {
  const node = config.nodes.find(({ id }) => id === holder);
  if (node) return node;
  throw new BatonError(
    'HolderUnknown',
    `the holder ${holder} is not among the nodes of ${config.id}`,
    {
      field: 'nodes',
      fix: 'Add that node to validators.yaml again, then: baton apply validators.yaml',
    },
  );
};

/**
 * Watches the reports for some seconds, as Assess does, because a single read cannot show that a
 * guard is alive.
 */
export const readRecoveryState = async (
  context: Context,
  validator: ValidatorId,
  options: { to: NodeConfig; caller: string; isAlone: boolean },
): Promise<RecoveryReading> => {
  const { to, caller, isAlone } = options;
  const state = await observeNamedValidator(context, validator);
  const { config, reports, paused, verdict } = state;
  const lease = state.lease ?? (await requireLease(context, validator));
  const node = requireHolderNode(config, lease);
  const [facts, clients] = await Promise.all([
    readMachines(context, config),
    readClients(context, config),
  ]);
  const head = observedValue(facts.head) ?? null;
  const fences = {
    ...getHolderFacts(facts, clients, node.id),
    stack: context.stackReader.stack,
    // An old test must not keep an operator from trying the only fence that is left.
    tests: [],
    requester: { arn: caller, isAlone },
  };
  const chain = getChain(config);
  const input = { ...state, head: head ?? state.head, lease, to: to.id, fences };
  const prediction = predictFailover(input, fences, to.id);
  const heights = [reports[to.id]?.height, reports[node.id]?.height];
  const nodes = { heights, maxLag: config.policy.maxLag };
  return {
    from: node.name,
    isStandbySigning: isStandbySigning(reports),
    // As if the fence were proven now. A later proof gives a higher one.
    floor: chooseStartingWatermark({
      before: lease.watermark ?? null,
      duty: chain.duty(config.chain),
      head,
      margin: config.policy.watermarkMargin,
      nodes,
    }).watermark,
    state: {
      validator,
      to,
      lease,
      running: await findRunningMove(context, lease, state.claimRunning),
      paused,
      blocked: ['FleetFrozen', 'TableReplaced'].includes(prediction.code ?? '') ? prediction : null,
      prospects: predictEvidence(input),
      changes: suggestPolicyChanges(input, chain.guardSigns(config.chain)),
      notReady: explainNotReady(input, to.id, moveKinds.manual),
      unavailable: findUnavailability(state, lease, to.id, { isDown: verdict !== 'healthy' }),
    },
  };
};
