import type { Custody } from './control-plane.ts';
import type { Site, SiteOptions } from './site.ts';
import { createCometbftSite } from './sites/cometbft.ts';
import { createDaemonSite } from './sites/daemon.ts';
import { createNearSite } from './sites/near.ts';
import { createPolkadotSite } from './sites/polkadot.ts';
import { createPrysmSite } from './sites/prysm.ts';
import { createSolanaSite } from './sites/solana.ts';
import { createTekuSite } from './sites/teku.ts';
import type { ClientState } from './validator-machine.ts';

export const sites = {
  CometBFT: (options) => createCometbftSite(options, 'plain'),
  'CometBFT under cosmovisor': (options) => createCometbftSite(options, 'cosmovisor'),
  'Prysm signer': () => createPrysmSite('signer'),
  'Prysm keymanager': () => createPrysmSite('keymanager'),
  'Teku signer with -c': (options) => createTekuSite(options, 'signer', '-c '),
  'Teku signer with --config-file': (options) =>
    createTekuSite(options, 'signer', '--config-file='),
  'Teku keymanager': (options) => createTekuSite(options, 'keymanager', '-c '),
  Solana: createSolanaSite,
  NEAR: createNearSite,
  'Polkadot insert-key': (options) => createPolkadotSite(options, 'insert-key'),
  'Polkadot distinct-keys': (options) => createPolkadotSite(options, 'distinct-keys'),
  systemd: createDaemonSite,
} satisfies Record<string, (options: SiteOptions) => Promise<Site>>;

export interface HandOverCase {
  readonly site: keyof typeof sites;
  /** The client's state when its guard is installed, and at every hand-over and hand-back. */
  readonly state: ClientState;
  /** What becomes of each killed hand-over. With `repeated`, a hand-back is killed in the same way. */
  readonly recovery: 'repeated' | 'undone';
  readonly custody?: Custody;
  /** It also runs in the default `.ci/run`. */
  readonly isSample?: true;
}

/** Each chain and mode has every state and both recoveries. The longest cases come first. */
export const cases: readonly HandOverCase[] = [
  { site: 'Prysm keymanager', state: 'stopped', recovery: 'undone' },
  { site: 'Prysm signer', state: 'running', recovery: 'repeated' },
  { site: 'CometBFT', state: 'running', recovery: 'undone' },
  { site: 'CometBFT', state: 'crash-looping', recovery: 'repeated' },
  { site: 'CometBFT under cosmovisor', state: 'running', recovery: 'repeated', isSample: true },
  { site: 'CometBFT under cosmovisor', state: 'stopped', recovery: 'undone' },
  { site: 'Teku signer with -c', state: 'running', recovery: 'undone' },
  { site: 'Teku signer with -c', state: 'crash-looping', recovery: 'repeated' },
  { site: 'Teku signer with --config-file', state: 'stopped', recovery: 'repeated' },
  {
    site: 'Teku signer with --config-file',
    state: 'running',
    recovery: 'repeated',
    custody: 'gate',
  },
  { site: 'Teku keymanager', state: 'running', recovery: 'repeated' },
  { site: 'Teku keymanager', state: 'stopped', recovery: 'repeated' },
  { site: 'Teku keymanager', state: 'crash-looping', recovery: 'undone' },
  { site: 'Solana', state: 'running', recovery: 'repeated' },
  { site: 'Solana', state: 'stopped', recovery: 'repeated' },
  { site: 'Solana', state: 'crash-looping', recovery: 'undone' },
  { site: 'NEAR', state: 'running', recovery: 'undone' },
  { site: 'NEAR', state: 'stopped', recovery: 'repeated' },
  { site: 'NEAR', state: 'crash-looping', recovery: 'repeated' },
  { site: 'Polkadot insert-key', state: 'running', recovery: 'repeated' },
  { site: 'Polkadot insert-key', state: 'stopped', recovery: 'undone' },
  { site: 'Polkadot insert-key', state: 'crash-looping', recovery: 'repeated' },
  { site: 'Polkadot distinct-keys', state: 'running', recovery: 'undone' },
  { site: 'Polkadot distinct-keys', state: 'stopped', recovery: 'repeated' },
  { site: 'Polkadot distinct-keys', state: 'crash-looping', recovery: 'repeated' },
  { site: 'systemd', state: 'running', recovery: 'repeated' },
  { site: 'systemd', state: 'stopped', recovery: 'undone' },
  { site: 'systemd', state: 'crash-looping', recovery: 'repeated' },
];

export const formatCase = ({ site, custody, state, recovery }: HandOverCase): string =>
  [site, custody === 'gate' && 'active-active', state, recovery].filter(Boolean).join(', ');
