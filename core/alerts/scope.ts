import type { NoticeScope } from '../approvals/notice.ts';
import type { MonitoredConfig } from '../config/config.ts';
import { networkLabel } from '../config/networks.ts';

/** How a notice names its validator, for readers and for routing. */

type Named = Pick<MonitoredConfig, 'id' | 'chain'>;

export const nameWithChain = ({ id, chain }: Named): string => `${id} on ${networkLabel(chain)}`;

export const getScope = ({ id, chain }: Named, validators: string[] = [id]): NoticeScope => ({
  chain: networkLabel(chain),
  validators,
});
