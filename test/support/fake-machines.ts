import type { MachineRecords } from '../../adapters/aws/stores/machine-records.ts';
import type { FenceProgress } from '../../core/failover/fencing/fence-progress.ts';
import type { PowerCut } from '../../core/failover/fencing/power-on.ts';
import type { SharedPower } from '../../core/failover/fencing/shared-power.ts';

/** In-memory machine records of a validator that shares no machine. */
export const createFakeMachines = (): MachineRecords => {
  const progress = new Map<number, FenceProgress>();
  const cuts = new Map<string, PowerCut>();
  const orders = new Map<string, SharedPower>();
  const machines: Pick<MachineRecords, keyof MachineRecords> = {
    readNeighbours: async () => [],
    addNeighbours: async () => undefined,
    readProgress: async (_, term) => structuredClone(progress.get(term)),
    writeProgress: async (_, term, value) => void progress.set(term, structuredClone(value)),
    readSharedPower: async (key) => orders.get(key),
    writeSharedPower: async (key, record) => {
      const isNext = record.version === (orders.get(key)?.version ?? 0) + 1;
      if (isNext) orders.set(key, record);
      return isNext;
    },
    readCut: async (_, node) => cuts.get(node),
    writeCut: async (_, node, cut) => void cuts.set(node, cut),
  };
  return machines as MachineRecords;
};
