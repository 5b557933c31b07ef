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

/**
 * What a node says of its site. The stack's own account and Region stand for what it leaves out.
 */
export interface NamedSite {
  readonly account?: string | undefined;
  readonly region?: string | undefined;
}

export const siteFrom = (home: Site, named: NamedSite = {}): Site => ({
  account: named.account ?? home.account,
  region: named.region ?? home.region,
});

export const siteName = ({ account, region }: Site): string => `${account}/${region}`;

export const isSameSite = (one: Site, other: Site): boolean => siteName(one) === siteName(other);

/**
 * Undefined for a node that names none. A wrong site proves nothing: AWS does not know the node's
 * id there.
 */
export const siteOf = (
  { nodes }: { readonly nodes: readonly (NamedSite & { readonly id: string })[] },
  id: string,
): NamedSite | undefined => {
  const { account, region } = nodes.find((node) => node.id === id) ?? {};
  return (account ?? region) === undefined ? undefined : { account, region };
};

/** What follows an `aws` command that a person is to type. */
export const siteHint = ({ account, region }: NamedSite = {}): string =>
  `${region === undefined ? '' : ` --region ${region}`}${account === undefined ? '' : `   (in account ${account})`}`;
