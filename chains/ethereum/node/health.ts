import { logFailure } from '../../../adapters/os/failure-log.ts';
import { formatAddress, type Distress } from '../../../core/guard/distress.ts';
import { createEndpoint } from '../../shared/rpc/round-cache.ts';
import { beacon } from '../protocol/beacon.ts';

export interface BeaconHealth {
  readonly synced: boolean;
  readonly height: number | null;
  readonly isReachable: boolean;
}

export const beaconDown = (url: string): Distress => ({
  code: 'ValidatorDown',
  message: `the beacon node does not respond at ${formatAddress(url)} (chain.beacon).`,
});

/** Checks the local beacon node. Never throws: a failure sets `isReachable` to false. */
export const checkBeaconHealth = async (
  url: string,
  signal: AbortSignal,
): Promise<BeaconHealth> => {
  try {
    const endpoint = createEndpoint(url, signal);
    const { headSlot, synced } = await beacon.sync(endpoint);
    return {
      synced: synced && (await beacon.healthStatus(endpoint)) === 200,
      height: headSlot,
      isReachable: true,
    };
  } catch (error) {
    logFailure('Checking the beacon node', error);
    return { synced: false, height: null, isReachable: false };
  }
};
