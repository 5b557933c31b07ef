import { BatonError } from '../../core/errors.ts';
import type { Chain } from '../interface/chain.ts';
import { parseConfig, node, parseNode, type EthereumNode } from './config.ts';
import { toHistory } from './protocol/eip3076.ts';
import { isInterchange, getInterchangeWatermark, writeInterchange } from './keys/interchange.ts';
import { hashKeySet } from './keys/key-set.ts';
import { buildLanes } from './protocol/lanes.ts';
import { toEthereumWatermark } from './protocol/watermark.ts';
import { ethereumProbe } from './observe/probe.ts';
import { rules } from './rules.ts';

/** Not Web3Signer's 9000, because beacon nodes use that port for their peers. */
const signerPort = 7_450;

const noProposersWarning =
  'Fee recipients, gas limits and graffiti set in the client do not move with the keys. Name them in chain.keymanager.proposers.';

const missingFieldError = (field: string, chain: EthereumNode): BatonError =>
  new BatonError('ConfigInvalid', `chain.${field} is not set: mode ${chain.mode} needs it`, {
    field: `chain.${field}`,
    fix: `Add "${field}" to "chain" in the configuration of the guard.`,
  });

export const ethereum: Chain = {
  ...rules,
  node,
  probe: ethereumProbe,
  driver: async () => {
    const [{ SignerDriver }, { KeymanagerDriver }, { UnitMonitor }, { ClientKeeper }] =
      await Promise.all([
        import('./node/driver-signer.ts'),
        import('./node/driver-keymanager.ts'),
        import('../shared/node/unit-monitor.ts'),
        import('./node/client-keeper.ts'),
      ]);
    return (options) => {
      const chain = parseNode(options.config.chain);
      const config = { ...options.config, chain };
      if (chain.mode === 'signer') {
        if (chain.signerPort === undefined) throw missingFieldError('signerPort', chain);
        const monitor = new UnitMonitor(options.systemctl, config.unit, options.clock);
        const keeper = new ClientKeeper({
          ...options,
          unit: config.unit,
          stateDir: config.paths.stateDir,
        });
        return new SignerDriver({ ...options, config, monitor, keeper });
      }
      if (chain.keymanager === undefined) throw missingFieldError('keymanager', chain);
      return new KeymanagerDriver({ ...options, config });
    };
  },
  memberDriver: async () => {
    const { EthereumMemberDriver } = await import('./node/member-driver.ts');
    return (options) =>
      new EthereumMemberDriver({
        ...options,
        config: { ...options.config, chain: parseNode(options.config.chain) },
      });
  },
  clientCheck: async () => (await import('./node/client-check.ts')).clientCheck,
  getWarning: (chain) => {
    const { mode, feeRecipients, keymanager } = parseNode(chain);
    if (mode === 'keymanager') return keymanager?.proposers === undefined ? noProposersWarning : '';
    if (feeRecipients?.length) return '';
    return `chain.feeRecipients lists no address, so the guard signs ${feeRecipients ? 'no' : 'any'} MEV-Boost registration. Add your fee recipients to it.`;
  },
  // The guard erases these folders. With `-`, systemd accepts one that the client has not created yet.
  getWritablePaths: (chain) =>
    (parseNode(chain).keymanager?.keystoreDirs ?? []).map((folder) => `-${folder}`),
  lanes: (chain) => buildLanes(parseConfig(chain).publicKeys),
  getPublicKey: (chain) => hashKeySet(parseConfig(chain).publicKeys),
  setup: {
    node: (chain) => {
      const { kind, mode, publicKeys, genesisValidatorsRoot, slotsPerEpoch } = parseConfig(chain);
      const modeSettings =
        mode === 'signer'
          ? { signerPort, declareSource: true }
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
        ...modeSettings,
      };
    },
    seal: 'validator_keys --password-file password.txt --state slashing_protection.json',
  },
  states: {
    matches: isInterchange,
    from: getInterchangeWatermark,
    to: {
      eip3076: (watermark, chain) => {
        const { publicKeys, genesisValidatorsRoot } = parseConfig(chain);
        const history = toHistory(toEthereumWatermark(watermark));
        return JSON.parse(
          writeInterchange(new Map(publicKeys.map((key) => [key, history])), genesisValidatorsRoot),
        ) as unknown;
      },
    },
  },
};
