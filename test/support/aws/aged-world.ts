import type { KMSClient } from '@aws-sdk/client-kms';
import { Grants } from '../../../adapters/aws/kms/grants.ts';
import { Keys, type Box } from '../../../adapters/aws/kms/keys.ts';
import { ExpiringItems } from '../../../adapters/aws/stores/expiring-items.ts';
import { itemKeys } from '../../../adapters/aws/stores/items.ts';
import { batchId } from '../../../core/safety/ids.ts';
import type { Sealed } from '../../../core/safety/lease.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { prune } from '../../../functions/prune/prune.ts';
import { LocalKms } from '../../../local/aws/kms.ts';
import type { Input, OnCall } from '../../safety/sim/cloud/clients.ts';
import { callKms } from '../../safety/sim/cloud/kms.ts';
import { keyId } from '../../safety/sim/node/guard-run.ts';
import { Approvals } from '../../../adapters/aws/stores/approvals.ts';
import { LeaseStore } from '../../../adapters/aws/stores/lease.ts';
import { createRecords } from '../../../adapters/aws/stores/records.ts';
import { amber, makeApproval, makeLease, robin, run, t, v } from '../core.ts';
import { never } from '../deps.ts';
import { StoredWorld } from '../stored-world.ts';

/** The ids of the request, the incident and the list of the move to this term. */
export const getMoveIds = (term: number) => ({
  request: String(term).padStart(32, 'a'),
  incident: String(term).padStart(32, 'b'),
  list: batchId.parse(String(term).padStart(12, 'c')),
});

/** A table and a custody key in which moves leave their items and grants, for Prune. */
export class AgedWorld extends StoredWorld {
  readonly kms = new LocalKms({
    clock: this.clock,
    keyId,
    grantDelayMs: 0,
    policy: {
      custodian: ['GenerateDataKey', 'ReEncryptFrom', 'ReEncryptTo', 'CreateGrant'],
      Prune: ['ListGrants', 'RevokeGrant'],
    },
  });
  /** Sees each call of Prune before it takes effect, and may throw. */
  onCall: OnCall = () => undefined;
  #vault: Box | undefined;

  #connectKms(arn: string): { client: KMSClient; keyId: string } {
    const send = async (command: { input: Input }): Promise<Input> => {
      const { input } = command;
      const action = command.constructor.name.replace(/Command$/, '');
      if (arn === 'Prune') this.onCall({ actor: arn, arn, service: 'kms', action, input });
      return callKms(this.kms, action, input, arn);
    };
    return { client: { send } as unknown as KMSClient, keyId };
  }

  async release(term: number): Promise<Sealed> {
    const keys = new Keys(this.#connectKms('custodian'));
    this.#vault ??= await keys.seal({ validator: v, plaintext: Buffer.from('key') });
    const target = { validator: v, node: amber, term: t(term), principal: amber };
    return keys.releaseTo({ ...target, vault: this.#vault });
  }

  open(sealed: Sealed): Promise<Buffer> {
    return new Keys(this.#connectKms(amber)).open({ sealed, validator: v });
  }

  /** Leaves every kind of item that a move can. */
  async move(term: number): Promise<Sealed> {
    const { records, approvals, slackThreads } = this.stores;
    const { request, incident, list } = getMoveIds(term);
    const execution = run(`move-${term}`);
    this.approvals.set(request, makeApproval({ id: request, state: 'approved' }));
    await approvals.saveBaselines(request, {});
    this.table.put(itemKeys.batch(list), {});
    await records.batches.setApprovalId(list, request);
    await records.batches.end(list, { state: 'cancelled', atMs: 1, by: robin });
    await records.incidents.setRequestId(incident, { from: undefined, to: request });
    this.table.put(`incident#${incident}#reported#Denied`, { execution });
    await slackThreads.claim(execution, 'started');
    for (const attempt of [0, 1]) {
      await records.writeFenceIntent(v, t(term), { nonce: request }, undefined, attempt);
    }
    this.table.put(itemKeys.fenceProgress(v, term), {});
    this.table.put(itemKeys.sentAlert(`page-${term}`, 'home'), {});
    this.lease = makeLease({ term: t(term), releasedTerm: t(term) });
    return this.release(term);
  }

  /** Leaves the list of that move in the record of drains, as a machine that stays drained does. */
  async keepDrain(term: number): Promise<void> {
    const progress = { atMs: 1, started: 1, advancedAtMs: 1 };
    const drain = { id: getMoveIds(term).list, machines: [], by: robin, reason: '', ...progress };
    await this.records.drains.update((record) => ({
      ...record,
      drains: [{ ...drain, kind: 'drain' }],
    }));
  }

  async pruneAfter(days: number): Promise<void> {
    const { clock } = this;
    await clock.run(clock.sleep(durationMs(days * 86_400_000)), Infinity);
    const table = this.table.connect(({ action, input }, serve) => {
      this.onCall({ actor: 'Prune', arn: 'Prune', service: 'dynamo', action, input });
      return serve();
    });
    const deps = {
      clock,
      lease: new LeaseStore(table),
      records: createRecords(table),
      approvals: new Approvals(table),
      expiringItems: new ExpiringItems(table),
      grants: new Grants(this.#connectKms('Prune')),
    };
    await clock.run(
      prune({}, deps, never, () => 900_000),
      Infinity,
    );
  }
}
