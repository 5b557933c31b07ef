import type { HttpRequest } from '../../../chains/shared/rpc/http.ts';
import { createChains, type Chains } from '../../../chains/queries/index.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { respondAsBeaconNode } from '../../system/watch/ethereum-api.ts';
import {
  BeaconChain,
  firstEpoch,
  firstSlot,
  getSeat,
  slotMs,
  slotsPerEpoch,
  type ChainScript,
} from '../../system/watch/ethereum-chain.ts';
import { toChainConfig } from '../../system/watch/ethereum-network.ts';
import { makeConfig } from '../core.ts';

/** The first slot of the nth epoch of the simulation. */
export const epochSlot = (epochs: number): number => firstSlot + epochs * slotsPerEpoch;

/** The slot of a key's duty in the nth epoch of the simulation. */
export const dutySlot = (index: number, epochs: number): number =>
  getSeat(index, firstEpoch + epochs).slot;

/** A beacon node of mainnet's size, in process. Keys miss nothing unless the script says so. */
export class MainnetNode {
  readonly chain: BeaconChain;
  /** The watched keys, as one validator with nodes. */
  readonly config: ValidatorConfig;
  readonly chains: Chains = createChains(() => this.request);
  readonly requests: { path: string; bytes: number }[] = [];
  /** A status for requests that the node refuses. */
  refuse: (path: string, body: unknown) => number | false = () => false;
  getElapsedMs = (): number => 0;

  constructor(script: ChainScript) {
    this.chain = new BeaconChain({ missRate: 0, ...script });
    this.config = makeConfig({ chain: toChainConfig(script.watched) });
  }

  /** Moves to the middle of a slot. */
  setSlot(slot: number): void {
    this.getElapsedMs = () => (slot - firstSlot + 0.5) * slotMs;
  }

  readonly request: HttpRequest = async ({ pathname, search }, { body }) => {
    const path = `${pathname}${search}`;
    const status = this.refuse(path, body);
    const response = status
      ? { status, text: '' }
      : respondAsBeaconNode(this.chain, { path, body }, this.getElapsedMs());
    this.requests.push({ path, bytes: response.text.length });
    return response;
  };
}
