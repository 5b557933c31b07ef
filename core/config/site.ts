import * as z from 'zod';

/** A site is one Region of one account. */

export const regionName = z
  .string()
  .regex(/^[a-z]{2}(-[a-z]+){1,2}-\d$/, 'expected an AWS Region, for example eu-central-1');
export const accountId = z.string().regex(/^\d{12}$/, 'expected the 12 digits of an AWS account');

export interface Site {
  readonly account: string;
  readonly region: string;
}

/** A node's site as configured. Missing parts default to the stack's own account and Region. */
export interface NamedSite {
  readonly account?: string | undefined;
  readonly region?: string | undefined;
}

export const resolveSite = (home: Site, named: NamedSite = {}): Site => ({
  account: named.account ?? home.account,
  region: named.region ?? home.region,
});

export const siteName = ({ account, region }: Site): string => `${account}/${region}`;

export const isSameSite = (a: Site, b: Site): boolean => siteName(a) === siteName(b);

/**
 * Returns undefined for a node that names no site. A wrong site cannot lead to a false proof,
 * because AWS does not know the node's id there.
 */
export const findNodeSite = (
  { nodes }: { readonly nodes: readonly (NamedSite & { readonly id: string })[] },
  id: string,
): NamedSite | undefined => {
  const { account, region } = nodes.find((node) => node.id === id) ?? {};
  return (account ?? region) === undefined ? undefined : { account, region };
};

/** The suffix for an `aws` command that an operator should run. */
export const formatSiteHint = ({ account, region }: NamedSite = {}): string =>
  `${region === undefined ? '' : ` --region ${region}`}${account === undefined ? '' : `   (in account ${account})`}`;
