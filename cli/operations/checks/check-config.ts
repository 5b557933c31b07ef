import type { ChainTable } from '../../../core/config/chain-rules.ts';
import { checkValidator } from '../../../core/config/check.ts';
import { explainTiming } from '../../../core/config/check-timing.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { parseSessionRole } from '../../../core/config/roles.ts';
import {
  countVantageHosts,
  explainDependentVantages,
  explainSharedPrincipal,
  findVantageOnNode,
} from '../../../core/config/independence.ts';
import type { BatonError } from '../../../core/errors.ts';
import { getPrincipalName, isApprover, maySelfApprove } from '../../../core/safety/approval.ts';
import { pluralize } from '../../../core/format.ts';
import { fail, diagnose, ok, checkObserved, type Diagnosis, type HealthState } from './finding.ts';
import type { Observed } from '../../../core/observed.ts';
import { isGroup } from '../../../core/failover/readiness/proof-outlook.ts';

/** Checks a validator's stored configuration against the rules of this version. */

export const checkPrincipals = (config: ValidatorConfig): Diagnosis => {
  const problem = explainSharedPrincipal(config);
  if (problem === null) return ok('Each node has its own IAM principal.');
  return fail(
    problem,
    `Give each node its own role or session in validators.yaml, then: baton apply validators.yaml   (${config.id})`,
  );
};

export const checkVantages = (config: ValidatorConfig): Diagnosis => {
  const next = 'Change vantages in validators.yaml, then: baton apply validators.yaml';
  const problem = explainDependentVantages(config);
  if (problem !== null) return fail(problem, next);
  const colocated = findVantageOnNode(config, 'hostname');
  return colocated === undefined
    ? ok(`Independent vantages: ${countVantageHosts(config)}.`)
    : diagnose('warn', `Vantage ${colocated} is on the machine of a node of this validator.`, next);
};

/** The operator's role is the only one that its holder needs, so it must be able to approve. */
const checkSingleApprover = (
  approvers: readonly string[],
  caller: string,
  state: HealthState,
): Diagnosis => {
  const role = parseSessionRole(caller);
  if (!role?.endsWith('-operator') || isApprover(approvers, caller)) {
    return ok('1 approval needed, which may be the requester’s own.');
  }
  const kind = caller.includes('/AWSReservedSSO_') ? 'permission-set' : 'role';
  return diagnose(
    state,
    `You are not among the approvers (${approvers.join(', ')}), so you cannot approve a move.`,
    `Add ${kind}/${role} to policy.approvers, then: baton apply validators.yaml`,
  );
};

export const checkApprovers = (
  { policy: { mode, approvers, quorum } }: ValidatorConfig,
  caller: Observed<string>,
  singleOperator = false,
): Diagnosis => {
  const next = 'Add approvers to validators.yaml, then: baton apply validators.yaml';
  const individuals = new Set(
    approvers.filter((approver) => !isGroup(approver)).map(getPrincipalName),
  );
  const groups = approvers.filter(isGroup).length;
  const summary = `${pluralize(quorum, 'approval')} needed, from ${pluralize(individuals.size, 'named approver')} or ${pluralize(groups, 'role')}`;
  const state = mode === 'auto' ? 'warn' : 'fail';
  if (groups === 0 && individuals.size < quorum) return diagnose(state, `${summary}.`, next);
  return checkObserved(caller, 'Test your credentials: aws sts get-caller-identity', (arn) => {
    if (maySelfApprove(singleOperator, quorum)) return checkSingleApprover(approvers, arn, state);
    individuals.delete(getPrincipalName(arn));
    if (groups === 0 && individuals.size < quorum) {
      return diagnose(
        state,
        `${summary}. Requesters cannot approve, so too few approvers are left if you request a move.`,
        next,
      );
    }
    return singleOperator
      ? diagnose(
          'warn',
          `${summary}. SingleOperator does not lower a quorum, so your own approval does not count.`,
          'To work alone, set policy.quorum to 1, then: baton apply validators.yaml',
        )
      : ok(`${summary}.`);
  });
};

export const checkConfig = (config: ValidatorConfig, chains: ChainTable): Diagnosis => {
  try {
    checkValidator(config, chains);
    return ok(`Mode ${config.policy.mode}; evidence ${config.policy.evidence.join(', ')}.`);
  } catch (error) {
    return fail((error as BatonError).message, (error as BatonError).fix);
  }
};

export const checkTiming = ({ timing }: ValidatorConfig): Diagnosis => {
  const { safe, sentence } = explainTiming(timing);
  return safe
    ? ok(`${sentence}.`)
    : fail(
        `${sentence}.`,
        'Raise timing.leaseMs in validators.yaml, then: baton apply validators.yaml',
      );
};
