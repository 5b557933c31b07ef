import type { ValidatorConfig } from './config.ts';
import { getEndpointId } from './vantage.ts';

/** Whether a validator's nodes and vantages are as independent as a failover assumes. */

/**
 * Finds the role or user of a principal. A role and its session are one grantee, because the
 * session may use what is granted to the role.
 */
const parsePrincipal = (principal: string): { identity: string; session: boolean } => {
  const [head = '', ...names] = principal.split('/');
  const [account, kind] = head.split(':').slice(4);
  // A session's ARN has the role's name first. Any other has a path, and then the name.
  if (kind === 'assumed-role') return { identity: `${account}:role/${names[0]}`, session: true };
  return { identity: `${account}:${kind}/${names.at(-1)}`, session: false };
};

/** The account and the role or user without its path, as one string. */
export const toRoleKey = (principal: string): string => parsePrincipal(principal).identity;

const sharesGrants = (a: string, b: string): boolean => {
  const first = parsePrincipal(a);
  const second = parsePrincipal(b);
  return a === b || (first.identity === second.identity && !(first.session && second.session));
};

export const explainSharedPrincipal = ({ nodes }: ValidatorConfig): string | null => {
  for (const [index, a] of nodes.entries()) {
    const b = nodes.slice(index + 1).find(({ principal }) => sharesGrants(a.principal, principal));
    if (b) {
      return `${a.name} and ${b.name} share the principal ${a.principal}: a key that is granted to one is granted to both.`;
    }
  }
  return null;
};

/** The name of a vantage that shares this part of its URL with a node. */
export const findVantageOnNode = (
  { nodes, vantages }: ValidatorConfig,
  part: 'host' | 'hostname',
): string | undefined => {
  const ofNodes = nodes.flatMap(({ url }) => (url === undefined ? [] : new URL(url)[part]));
  return vantages.find(({ url }) => ofNodes.includes(new URL(url)[part]))?.name;
};

export const countVantageHosts = ({ vantages }: ValidatorConfig): number =>
  new Set(vantages.map(({ url }) => getEndpointId(url).split('/')[0])).size;

export const explainDependentVantages = (config: ValidatorConfig): string | null => {
  const name = findVantageOnNode(config, 'host');
  if (name !== undefined) {
    return `Vantage ${name} is a node of this validator: it fails whenever that node fails.`;
  }
  const hosts = countVantageHosts(config);
  const needed = Math.max(2, config.policy.verdict.vantages);
  return hosts < needed ? `Independent vantages: ${hosts}, but ${needed} are needed.` : null;
};
