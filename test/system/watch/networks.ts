import type { SimulatedNetwork } from './network.ts';

/** Every simulated network, by name. */
export const networks: Readonly<Record<string, () => SimulatedNetwork>> = {};
