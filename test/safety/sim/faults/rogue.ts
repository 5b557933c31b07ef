import { LeaseStore } from '../../../../adapters/aws/stores/lease.ts';
import { createRecords } from '../../../../adapters/aws/stores/records.ts';
import { takeTerm } from '../../../../core/safety/lease.ts';
import { attemptId, executionName } from '../../../../core/safety/ids.ts';
import { durationMs } from '../../../../core/safety/time.ts';
import { createClients } from '../cloud/clients.ts';
import { tableName } from '../node/guard-run.ts';
import type { Machine } from '../node/machine.ts';
import type { Caller } from '../cloud/network.ts';
import { validator } from '../enrolment.ts';
import type { World } from '../world.ts';

/**
 * A malicious program on a node. With the node's identity, it writes what would be proof if the
 * holder had written it. It writes to its own report, which is allowed, and to the holder's report
 * and the lease, which IAM refuses. It stops when its node becomes the holder, unless
 * `alsoAsHolder` is set.
 */
export const startRogue = (world: World, machine: Machine, alsoAsHolder: boolean): void => {
  const proc = machine.program('rogue');
  machine.sharedIdentity = true;
  const caller: Caller = {
    proc,
    actor: `rogue ${machine.name}`,
    arn: machine.options.node.principal,
    timeoutMs: 1_000,
    line: () => machine.line,
  };
  const table = {
    client: createClients(world.wire, world.services, caller).dynamo,
    table: tableName,
  };
  const [leases, records] = [new LeaseStore(table), createRecords(table)];
  const lie = async (): Promise<void> => {
    const lease = await leases.read(validator);
    if (!lease || (lease.holder === machine.options.node.id && !alsoAsHolder)) return;
    const own = await records.readReport(validator, machine.options.node.id);
    if (!own) return;
    const watermark = { kind: 'consensus', height: 1, round: 0, step: 1 } as const;
    const forged = {
      ...own,
      // A sequence number that the guard has not sent would displace the guard. That of its last
      // report is replaced by its next.
      sequence: alsoAsHolder ? own.sequence : own.sequence + 50,
      armed: true,
      armedTerm: lease.releasedTerm,
      leaseMs: 1,
      relinquished: { term: lease.term, watermark },
    };
    await records.writeReport(forged).catch(() => undefined);
    if (lease.holder !== machine.options.node.id) {
      await records
        .writeReport({ ...forged, node: lease.holder, sequence: 1e6 })
        .catch(() => undefined);
    }
    const [claim, attempt] = [
      executionName.parse('rogue'),
      attemptId.parse(`rogue/${lease.version}`),
    ];
    await leases.write(takeTerm(lease, { claim, candidate: machine.options.node.id, attempt }));
  };
  const loop = async (): Promise<void> => {
    for (;;) {
      await proc.clock.sleep(durationMs(alsoAsHolder ? 200 : 900));
      await lie().catch(() => undefined);
      if (world.healing) return;
    }
  };
  void loop();
};
