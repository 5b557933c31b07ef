import type { ValidatorId } from '../../../core/safety/ids.ts';
import { configRecords } from './config-records.ts';
import { controlRecords } from './control-records.ts';
import { DrainRecords } from './drain-records.ts';
import { failoverRecords } from './failover-records.ts';
import { HealthRecords } from './health-records.ts';
import { Incidents } from './incidents.ts';
import type { Table } from './items.ts';
import { Journal } from './journal.ts';
import { MachineRecords } from './machine-records.ts';
import { SentAlerts } from './sent-alerts.ts';
import { ServerRecords } from './server-records.ts';
import { MonitoredRecords } from './monitored-records.ts';
import { MoveBatches } from './move-batches.ts';
import { nodeRecords } from './node-records.ts';
import { OrderRecords } from './order-records.ts';
import { MemberStore } from './members.ts';
import { PastConfigs } from './past-configs.ts';
import { Reservations } from './reservations.ts';
import { termKeyRecords } from './term-keys.ts';
import { UnusedBoxes } from './unused-boxes.ts';
import { Vaults, type Vault } from './vault.ts';
import { VoteLog } from './vote-log.ts';
import { watchRecords } from './watch-records.ts';

/** Typed access to the table's items, other than the lease and the approvals. */
export const createRecords = (table: Table) => {
  const vaults = new Vaults(table);
  return {
    ...configRecords(table),
    ...nodeRecords(table),
    ...termKeyRecords(table),
    ...controlRecords(table),
    ...failoverRecords(table),
    ...watchRecords(table),
    health: new HealthRecords(table),
    sentAlerts: new SentAlerts(table) as Pick<SentAlerts, keyof SentAlerts>,
    monitored: new MonitoredRecords(table),
    journal: new Journal(table),
    machines: new MachineRecords(table),
    servers: new ServerRecords(table),
    orders: new OrderRecords(table),
    incidents: new Incidents(table),
    batches: new MoveBatches(table),
    drains: new DrainRecords(table),
    reservations: new Reservations(table),
    votes: new VoteLog(table),
    past: new PastConfigs(table),
    members: new MemberStore(table),
    vaults,
    unusedBoxes: new UnusedBoxes(table),
    readVault(validator: ValidatorId, signal?: AbortSignal): Promise<Vault | undefined> {
      return vaults.readKey(validator, signal);
    },
    writeVault(validator: ValidatorId, vault: Vault): Promise<void> {
      return vaults.write(validator, vault);
    },
  };
};
export type Records = ReturnType<typeof createRecords>;
