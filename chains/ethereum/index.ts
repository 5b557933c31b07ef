import { BatonError } from '../../core/errors.ts';
import type { Chain } from '../chain.ts';
import { configOf, node, nodeOf, type EthereumNode } from './config.ts';
import { historyOf } from './eip3076.ts';
import { isInterchange, markOfInterchange, writeInterchange } from './interchange.ts';
import { keySetOf } from './key-set.ts';
import { lanesOf } from './lanes.ts';
import { ethereumMark } from './mark.ts';
import { ethereumProbe } from './probe.ts';
import { rules } from './rules.ts';

/** Not Web3Signer's 9000, on which beacon nodes listen for their peers. */
const signerPort = 7_450;

const noProposers =
  'Fee recipients, gas limits and graffiti set in the client do not move with the keys. Name them in chain.keymanager.proposers.';

const needs = (field: string, chain: EthereumNode): BatonError =>
  new BatonError('ConfigInvalid', `chain.${field} is not set: mode ${chain.mode} needs it`, {
    field: `chain.${field}`,
    fix: `Add "${field}" to "chain" in the configuration of the guard.`,
  });

export const ethereum: Chain = {
  ...rules,
  node,
  probe: ethereumProbe,
  driver: async () => {
    const [{ SignerDriver }, { KeymanagerDriver }] = await Promise.all([
      import('./driver-signer.ts'),
      import('./driver-keymanager.ts'),
    ]);
    return (options) => {
      const chain = nodeOf(options.config.chain);
      const config = { ...options.config, chain };
      if (chain.mode === 'signer') {
        if (chain.signerPort === undefined) throw needs('signerPort', chain);
        return new SignerDriver({ ...options, config });
      }
      if (chain.keymanager === undefined) throw needs('keymanager', chain);
      return new KeymanagerDriver({ ...options, config });
    };
  },
  memberDriver: async () => {
    const { EthereumMemberDriver } = await import('./member-driver.ts');
    return (options) =>
      new EthereumMemberDriver({
        ...options,
        config: { ...options.config, chain: nodeOf(options.config.chain) },
      });
  },
  clientCheck: async () => (await import('./client-check.ts')).clientCheck,
  getWarning: (chain) => {
    const { mode, feeRecipients, keymanager } = nodeOf(chain);
    if (mode === 'keymanager') return keymanager?.proposers === undefined ? noProposers : '';
    if (feeRecipients?.length) return '';
    return `chain.feeRecipients lists no address, so the signer signs ${feeRecipients ? 'no' : 'any'} registration at relays. List yours.`;
  },
  lanes: (chain) => lanesOf(configOf(chain).publicKeys),
  getPublicKey: (chain) => keySetOf(configOf(chain).publicKeys),
  setup: {
    node: (chain) => {
      const { kind, mode, publicKeys, genesisValidatorsRoot, slotsPerEpoch } = configOf(chain);
      const held =
        mode === 'signer'
          ? { signerPort, feeRecipients: [], declareSource: true }
          : {
              keymanager: {
                url: 'http://127.0.0.1:5062',
                tokenFile: '/etc/CLIENT/api-token.txt',
                restartProves: true,
                keystoreDirs: ['/var/lib/CLIENT/keystores'],
              },
            };
      return {
        kind,
        mode,
        publicKeys,
        genesisValidatorsRoot,
        slotsPerEpoch,
        beacon: 'http://127.0.0.1:5052',
        ...held,
      };
    },
    seal: 'validator_keys --password-file password.txt --state slashing_protection.json',
  },
  states: {
    matches: isInterchange,
    from: markOfInterchange,
    to: {
      eip3076: (mark, chain) => {
        const { publicKeys, genesisValidatorsRoot } = configOf(chain);
        const history = historyOf(ethereumMark(mark));
        return JSON.parse(
          writeInterchange(new Map(publicKeys.map((key) => [key, history])), genesisValidatorsRoot),
        ) as unknown;
      },
    },
  },
};
