import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { KMSClient } from '@aws-sdk/client-kms';
import { Keys } from '../../adapters/aws/kms/keys.ts';
import { LeaseStore } from '../../adapters/aws/stores/lease.ts';
import { createRecords } from '../../adapters/aws/stores/records.ts';
import { systemClock as clock } from '../../adapters/os/clock.ts';
import type { Evidence } from '../../core/safety/evidence.ts';
import { attemptId, type NodeId, type Term } from '../../core/safety/ids.ts';
import {
  enrol,
  recordProof,
  release,
  settle,
  takeTerm,
  type Lease,
  type Sealed,
} from '../../core/safety/lease.ts';
import { proveRelinquished } from '../../core/safety/proofs.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import { sealForNode } from '../../functions/queries/seal-for-node.ts';
import { LocalKms } from '../../local/aws/kms.ts';
import { startAwsServer } from '../../local/aws/server.ts';
import { localCredentials, startDynamo } from '../../local/dynamo.ts';
import { until } from '../../local/until.ts';
import { amber, birch, makeConfig, proof, robin, run, t, v } from '../../test/support/core.ts';
import type { Client } from './clients.ts';

/** The local table and KMS, and the writes of a move between amber and birch, which has no guard. */

export interface Stack {
  /** Amber's credentials and endpoints, and the fields of its guard's file. */
  readonly environment: Record<string, string>;
  readonly settings: object;
  /** The paths that the guard's last search has found. */
  listKeyFiles(): Promise<string[]>;
  enrol(watermark: Watermark): Promise<Lease>;
  move(held: Lease, watermark: Watermark): Promise<Lease>;
}

const keyId = 'custody';
const { region } = localCredentials;
const nodeArn = 'arn:aws:sts::123456789012:assumed-role/baton-node/node';
const policy = { [robin]: ['GenerateDataKey', 'ReEncryptFrom', 'ReEncryptTo', 'CreateGrant'] };

export const waitFor = <T>(what: string, poll: () => Promise<T | undefined | false>): Promise<T> =>
  until(clock, 90_000, what, poll);

export const startStack = async ({ chain, key }: Pick<Client, 'chain' | 'key'>): Promise<Stack> => {
  const { endpoint } = await startDynamo();
  const table = { client: new DynamoDBClient({ ...localCredentials, endpoint }), table: 'baton' };
  const aws = await startAwsServer([new LocalKms({ clock, keyId, policy, grantDelayMs: 0 })]);
  const kms = new KMSClient({ region, credentials: aws.principal(robin), endpoint: aws.endpoint });
  const keys = new Keys({ client: kms, keyId });
  const leases = new LeaseStore(table);
  const records = createRecords(table);
  const config = { ...makeConfig(), chain };
  const vault = await keys.seal({ validator: v, plaintext: key });
  const { accessKeyId, secretAccessKey } = aws.principal(nodeArn);

  const seal = async (id: NodeId, term: Term): Promise<Sealed> => {
    const report = await waitFor("the guard's report", () => records.readReport(v, amber));
    const node = { id, name: 'node', principal: nodeArn, power: false };
    return sealForNode({ records, keys }, { config, vault, node, report, term });
  };
  const prove = async (lease: Lease): Promise<Evidence | false> => {
    if (lease.holder === birch) return proof({ kind: 'attested', node: birch, term: lease.term });
    const report = await records.readReport(v, amber);
    const found = proveRelinquished(lease, report, { atMs: clock.epochMs() });
    return found.outcome === 'proof' && found.evidence;
  };

  return {
    environment: {
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
      AWS_ENDPOINT_URL: aws.endpoint,
      AWS_ENDPOINT_URL_DYNAMODB: endpoint,
      AWS_EC2_METADATA_DISABLED: 'true',
    },
    settings: { validator: v, node: amber, region, table: table.table, keyId },
    listKeyFiles: async () =>
      (await records.readKeyFiles(v, amber))?.files.map(({ path }) => path) ?? [],
    enrol: async (watermark) => {
      const evidence = proof({ kind: 'attested', node: amber, term: t(1) });
      const first = { validator: v, holder: amber, attempt: attemptId.parse('enrol'), evidence };
      return leases.mustWrite(enrol({ ...first, sealed: await seal(amber, t(1)), watermark }));
    },
    move: async (held, watermark) => {
      const claim = run(`move-${held.term}`);
      const candidate = held.holder === amber ? birch : amber;
      const step = (name: string) => ({ claim, candidate, attempt: attemptId.parse(claim + name) });
      const lease = await leases.mustWrite(takeTerm(held, step('/take')));
      const evidence = await waitFor('the proof', () => prove(lease));
      await leases.mustWrite(recordProof(lease, { ...step('/prove'), evidence }));
      const sealed = await seal(candidate, lease.term);
      await leases.mustWrite(release(lease, { ...step('/release'), sealed, watermark }));
      return leases.mustWrite(settle(lease, step('/settle')));
    },
  };
};
