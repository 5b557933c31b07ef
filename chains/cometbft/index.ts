import type { Chain } from '../chain.ts';
import { parseConfig, node, parseNode, publicKey } from './config.ts';
import { isForeignKey } from './key-file.ts';
import { cometbftProbe } from './probe.ts';
import { rules } from './rules.ts';
import { fromSignState, signStateFormats } from './sign-state.ts';

export const cometbft: Chain = {
  ...rules,
  node,
  probe: cometbftProbe,
  driver: async () => (await import('./driver.ts')).createDriver,
  memberDriver: async () => {
    const { CometbftMemberDriver } = await import('./member-driver.ts');
    return (options) =>
      new CometbftMemberDriver({
        ...options,
        config: { ...options.config, chain: parseNode(options.config.chain) },
      });
  },
  clientCheck: async () => (await import('./client-check.ts')).clientCheck,
  getPublicKey: (chain) => publicKey.parse(chain['publicKey']),
  setup: {
    node: (chain, { socket }) => {
      const { kind, chainId, publicKey } = parseConfig(chain);
      return {
        kind,
        chainId,
        publicKey,
        socket: `unix://${socket ?? '/run/NAME/privval.sock'}`,
        rpc: 'http://127.0.0.1:26657',
      };
    },
    seal: 'priv_validator_key.json --state priv_validator_state.json',
  },
  standbyRuns: true,
  signsEachBlock: true,
  getSocketPath: (chain) => parseNode(chain).socket.replace(/^unix:\/\//, ''),
  states: {
    matches: (value) => typeof value === 'object' && value !== null && 'height' in value,
    from: fromSignState,
    to: signStateFormats,
  },
  isForeignKey,
};
