import type { MemberIndex } from '../../adapters/aws/stores/members.ts';
import { logFailure } from '../../adapters/os/failure-log.ts';
import { hashJson } from '../../core/canonical.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { hasSigningKey, type Member } from '../../core/guard/member.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import type { Sources } from './sources.ts';

/**
 * Who may sign for a validator. The lease or the memberships decide that, and the configuration does
 * not: releases up to 0.6.0 let a member leave it, and such a member keeps signing.
 */

export interface Signer {
  readonly id: NodeId;
  /** Its id, if Baton no longer knows its name. */
  readonly name: string;
  /** A candidate gets the key from a move that has taken its term. */
  readonly role: 'holder' | 'candidate' | 'member';
  /** It is among the nodes of the configuration. */
  readonly isListed: boolean;
}

export interface Membership extends Signer {
  readonly member: Member;
}

export interface SignerQuery {
  /** As it is stored. */
  readonly config: ValidatorConfig;
  /** Lets several validators share one scan. */
  readonly index?: Promise<MemberIndex>;
  /** For a role that may not scan: look only at this configuration and the previous one. */
  readonly allowsPartial?: boolean;
  readonly signal?: AbortSignal;
}

type MemberSources = Pick<Sources, 'records'>;

const scanNodes = async (
  { records }: MemberSources,
  { config, index, allowsPartial, signal }: SignerQuery,
): Promise<readonly NodeId[]> => {
  try {
    return (await (index ?? records.members.readIndex(signal))).get(config.id) ?? [];
  } catch (error) {
    const isDenied = error instanceof BatonError && error.reason === 'AccessDenied';
    if (!allowsPartial || !isDenied) throw error;
    logFailure(`Listing the members of ${config.id}`, error);
    return [];
  }
};

/** Includes the memberships that have ended. */
export const readMemberships = async (
  sources: MemberSources,
  query: SignerQuery,
): Promise<Membership[]> => {
  const { records } = sources;
  const { config, signal } = query;
  const [scanned, previous] = await Promise.all([
    scanNodes(sources, query),
    records.past.readPrevious(config.id, hashJson(config)),
  ]);
  // A former node's name may now be that of its replacement.
  const former = (previous?.nodes ?? []).map(({ id, name }) => ({
    id,
    name: config.nodes.some((node) => node.name === name) ? id : name,
  }));
  const known = [...config.nodes, ...former];
  const ids = new Set([...known.map(({ id }) => id), ...scanned]);
  const memberships = await Promise.all(
    [...ids].map(async (id): Promise<Membership[]> => {
      const member = await records.members.read(config.id, id, signal);
      const name = known.find((node) => node.id === id)?.name ?? id;
      const isListed = config.nodes.some((node) => node.id === id);
      return member ? [{ id, name, role: 'member', isListed, member }] : [];
    }),
  );
  return memberships.flat();
};

export const readMembers = async (
  sources: MemberSources,
  query: SignerQuery,
): Promise<Membership[]> =>
  (await readMemberships(sources, query)).filter(({ member }) => hasSigningKey(member));

export const readUnlistedMembers = async (
  sources: MemberSources,
  query: SignerQuery,
): Promise<Membership[]> =>
  query.config.custody === 'gate'
    ? (await readMembers(sources, query)).filter(({ isListed }) => !isListed)
    : [];

const listLeaseSigners = ({ nodes }: ValidatorConfig, lease: Lease): Signer[] => {
  const toSigner = (id: NodeId, role: Signer['role']): Signer => {
    const node = nodes.find((listed) => listed.id === id);
    return { id, name: node?.name ?? id, role, isListed: node !== undefined };
  };
  const { holder, candidate, phase } = lease;
  const isMoving = phase !== 'HELD' && candidate && candidate !== holder;
  return [toSigner(holder, 'holder'), ...(isMoving ? [toSigner(candidate, 'candidate')] : [])];
};

export const readSigners = async (
  sources: Pick<Sources, 'records' | 'lease'>,
  query: SignerQuery,
): Promise<Signer[]> => {
  const { config, signal } = query;
  if (config.custody === 'gate') return readMembers(sources, query);
  const lease = await sources.lease.read(config.id, signal);
  return lease ? listLeaseSigners(config, lease) : [];
};
