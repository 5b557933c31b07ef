import type { Proposal, Vote } from '../../../../chains/cometbft/node/privval/read.ts';
import { ViolationReporter } from '../checks/violations.ts';
import type { Machine } from '../node/machine.ts';
import { keyName } from './keys.ts';

/**
 * The chain slashes a key, so this checker knows only public keys and machines. It reads no lease
 * and no validator id.
 */

/** Cheap, and may name a key that the guard would refuse to sign with. */
const loadedKey = ({ ownKey, daemon, guard }: Machine): string | null => {
  if (ownKey) return ownKey.publicKey;
  if (daemon) return daemon.publicKey;
  return guard?.maySign() === true ? guard.publicKey : null;
};

export class Checker extends ViolationReporter {
  signatures = 0;
  readonly #votes = new Map<string, { readonly node: string; readonly block: string }>();

  onSigned(node: string, duty: Vote | Proposal, publicKey: string): void {
    this.signatures += 1;
    const step = `${duty.height}/${duty.round}/${duty.type}`;
    const block = Buffer.from(duty.blockId.hash).toString('hex');
    const earlier = this.#votes.get(`${publicKey} ${step}`);
    if (earlier === undefined) this.#votes.set(`${publicKey} ${step}`, { node, block });
    else if (earlier.block !== block) {
      this.violate(
        `${keyName(publicKey)} signed ${step} for two blocks, on ${earlier.node} and ${node}`,
      );
    }
  }

  /**
   * No two machines may be able to sign with one key, whether or not a duty is due. Active-active
   * members may, so only their signatures count.
   */
  checkSigners(machines: readonly Machine[]): void {
    const loaded: { readonly key: string; readonly machine: Machine }[] = [];
    for (const machine of machines) {
      const key = loadedKey(machine);
      if (key === null) continue;
      const rival = loaded.find((other) => other.key === key && other.machine.canSign())?.machine;
      if (rival && machine.canSign()) {
        this.violate(`${rival.name} and ${machine.name} can both sign with ${keyName(key)}`);
      }
      loaded.push({ key, machine });
    }
  }
}
