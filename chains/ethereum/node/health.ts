import { logFailure } from '../../../adapters/os/failure-log.ts';
import { formatAddress, starting, type Distress } from '../../../core/guard/distress.ts';
import type { UnitMonitor } from '../../shared/node/unit-monitor.ts';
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

/** Set while systemd starts the validator client, but not while it waits to repeat a failed start. */
export const findActivating = async (
  monitor: Pick<UnitMonitor, 'read'>,
  unit: string,
): Promise<Distress | null> => {
  const { state, isRestartPending } = await monitor.read();
  return state === 'activating' && !isRestartPending
    ? starting(unit, 'systemd is still activating it.')
    : null;
};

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
