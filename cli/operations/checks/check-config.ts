import type { ChainTable } from '../../../core/config/chain-rules.ts';
import { checkValidator } from '../../../core/config/check.ts';
import { explainTiming } from '../../../core/config/check-timing.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { parseSessionRole } from '../../../core/config/roles.ts';
import { getEndpointId } from '../../../core/config/vantage.ts';
import type { BatonError } from '../../../core/errors.ts';
import { getPrincipalName, isApprover, maySelfApprove } from '../../../core/safety/approval.ts';
import { pluralize } from '../../../core/format.ts';
import { fail, diagnose, ok, checkObserved, type Diagnosis, type HealthState } from './finding.ts';
import type { Observed } from '../../../core/observed.ts';
import { isGroup } from '../../../core/failover/readiness/proof-outlook.ts';

/** Checks a validator's stored configuration against the rules of this version. */

/**
 * Finds the role or user of a principal. A role and its session are one grantee, because the
 * session may use what is granted to the role.
 */
const parsePrincipal = (principal: string): { identity: string; session: boolean } => {
  const [head, ...names] = principal.split('/');
  const [account, kind] = String(head).split(':').slice(4);
  const session = kind === 'assumed-role';
  return {
    identity: `${String(account)}:${session ? 'role' : String(kind)}/${String(session ? names[0] : names.at(-1))}`,
    session,
  };
};

/** The account and the role or user without its path, as one string. */
export const toRoleKey = (principal: string): string => parsePrincipal(principal).identity;

const sharesGrants = (a: string, b: string): boolean => {
  const first = parsePrincipal(a);
  const second = parsePrincipal(b);
  return a === b || (first.identity === second.identity && !(first.session && second.session));
};

export const checkPrincipals = ({ id, nodes }: ValidatorConfig): Diagnosis => {
  const pair = nodes.flatMap((a, index) =>
    nodes
      .slice(index + 1)
      .flatMap((b) => (sharesGrants(a.principal, b.principal) ? [[a, b] as const] : [])),
  )[0];
  if (!pair) return ok('Each node has its own IAM principal.');
  const [a, b] = pair;
  return fail(
    `${a.name} and ${b.name} share the principal ${a.principal}: a key that is granted to one is granted to both.`,
    `Give each node its own role or session in validators.yaml, then: baton apply validators.yaml   (${id})`,
  );
};

export const checkVantages = ({ nodes, vantages, policy }: ValidatorConfig): Diagnosis => {
  const next = 'Change vantages in validators.yaml, then: baton apply validators.yaml';
  const nodeUrls = nodes.flatMap(({ url }) => url ?? []).map((url) => new URL(url));
  const findOnNode = (part: 'host' | 'hostname') =>
    vantages.find(({ url }) => nodeUrls.some((nodeUrl) => nodeUrl[part] === new URL(url)[part]));
  const same = findOnNode('host');
  if (same) {
    return fail(
      `Vantage ${same.name} is a node of this validator: it fails whenever that node fails.`,
      next,
    );
  }
  const hosts = new Set(vantages.map(({ url }) => getEndpointId(url).split('/')[0])).size;
  const needed = Math.max(2, policy.verdict.vantages);
  if (hosts < needed) {
    return fail(`Independent vantages: ${hosts}, but ${needed} are needed.`, next);
  }
  const colocated = findOnNode('hostname');
  return colocated
    ? diagnose(
        'warn',
        `Vantage ${colocated.name} is on the machine of a node of this validator.`,
        next,
      )
    : ok(`Independent vantages: ${hosts}.`);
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
