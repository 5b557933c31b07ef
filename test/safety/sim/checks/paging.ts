import { noticeScope } from '../../../../core/approvals/notice.ts';
import { networkLabel } from '../../../../core/config/networks.ts';
import type { Published } from '../cloud/topic.ts';
import { isPaused, type Deployment } from './exemptions.ts';

/** Baton may wait for an operator only if it has called one. */

export const isAbout = ({ attributes, message }: Published, { config }: Deployment): boolean => {
  const { validator, scope } = attributes;
  if (validator === config.id || message.split(/[^\w-]+/).includes(config.id)) return true;
  if (validator !== undefined) return false;
  if (scope === undefined) return true;
  const { chain, validators } = noticeScope.parse(JSON.parse(scope));
  return validators?.includes(config.id) ?? chain === networkLabel(config.chain);
};

/**
 * True while a page about this validator, its chain or the whole fleet is open. The operator who
 * pauses a validator asks for silence, but not about a move that Baton has left unfinished.
 */
export const isOperatorCalled = (deployment: Deployment): boolean => {
  const { lease, topic } = deployment;
  if (isPaused(deployment) && lease.phase !== 'FENCING' && lease.phase !== 'FENCED') return true;
  return topic.listOpenPages().some((page) => isAbout(page, deployment));
};
