import type { NodeCode } from '../../interface/node/index.ts';
import { parseNode } from '../config.ts';
import { systemdHandOver } from './hand-over.ts';

export const systemdNodeCode: NodeCode = {
  driver: async () => {
    const { SystemdDriver } = await import('./driver.ts');
    return (options) =>
      new SystemdDriver({
        ...options,
        config: { ...options.config, chain: parseNode(options.config.chain) },
      });
  },
  handOver: systemdHandOver,
};
