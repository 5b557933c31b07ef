import type { MachineRecords } from '../../adapters/aws/machine-records.ts';
import type { FenceProgress } from '../../core/failover/fence-progress.ts';
import type { PowerCut } from '../../core/failover/power-on.ts';

/** In-memory machine records of a validator that shares no machine. */
export const createFakeMachines = (): MachineRecords => {
  const progress = new Map<number, FenceProgress>();
  const cuts = new Map<string, PowerCut>();
  const machines: Pick<MachineRecords, keyof MachineRecords> = {
    readNeighbours: async () => [],
    addNeighbours: async () => undefined,
    readProgress: async (_, term) => structuredClone(progress.get(term)),
    writeProgress: async (_, term, value) => void progress.set(term, structuredClone(value)),
    readCut: async (_, node) => cuts.get(node),
    writeCut: async (_, node, cut) => void cuts.set(node, cut),
  };
  return machines as MachineRecords;
};
