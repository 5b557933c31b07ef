import { marshall } from '@aws-sdk/util-dynamodb';
import { createCipheriv, createHash } from 'node:crypto';
import { itemKeys } from '../../../adapters/aws/stores/items.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { findSharedMachines } from '../../../core/failover/fencing/neighbours.ts';
import { attemptId, validatorId, type NodeId } from '../../../core/safety/ids.ts';
import { applyWrite, enrol } from '../../../core/safety/lease.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { hashJson } from '../../../core/canonical.ts';
import type { LocalKms } from '../../../local/aws/kms.ts';
import { rootArn } from '../../../local/aws/server.ts';
import { proof, t } from '../../support/core.ts';
import type { Table } from './cloud/table.ts';
import { toPrivateKey, getRawPublicKey } from '../../../adapters/os/ed25519.ts';

/** A validator as `baton seal` and `baton apply` leave it, with a well-known test key. */

export const validator = validatorId.parse('hub-1');
export const seed = Buffer.alloc(32, 3);
const dataKey = Buffer.alloc(32, 7);

export interface TestKey {
  readonly publicKey: string;
  /** The private key, encrypted under the data key. */
  readonly box: string;
  /** Strings that must never be logged or sent to operators. */
  readonly secrets: readonly string[];
}

/** The key file and the first watermark of a validator that is not CometBFT's. */
export interface Enrolment {
  readonly key: Buffer;
  /** Needed if a release compares it with the guard's file. */
  readonly publicKey?: string | undefined;
  readonly watermark: Watermark;
  /** By default, long ago. */
  readonly enrolledMs?: number;
}

export const getTestKey = (id: string, keyFile?: Buffer): TestKey => {
  const own = id === validator ? seed : createHash('sha256').update(id).digest();
  const nonce = Buffer.alloc(12, 1);
  const cipher = createCipheriv('aes-256-gcm', dataKey, nonce).setAAD(Buffer.from(id));
  const parts = [nonce, cipher.update(keyFile ?? own), cipher.final(), cipher.getAuthTag()];
  const box = Buffer.concat(parts).toString('base64');
  return {
    publicKey: getRawPublicKey(toPrivateKey(own)).toString('base64'),
    box,
    secrets: [
      'task-token-',
      'grant-token-',
      own.toString('base64'),
      own.toString('hex'),
      dataKey.toString('base64'),
      box,
      ...(keyFile ? [keyFile.toString()] : []),
    ],
  };
};

export const { publicKey } = getTestKey(validator);

export const getFirstHolder = ({ id, nodes, holder }: ValidatorConfig): NodeId => {
  const node = nodes.find(({ name }) => name === holder);
  if (!node) throw new Error(`${id} names no holder`);
  return node.id;
};

const putItem = (table: Table, pk: string, value: Record<string, unknown>): void => {
  table.set(marshall({ ...value, pk }, { removeUndefinedValues: true }), 'setup');
};

const enrolValidator = (
  table: Table,
  config: ValidatorConfig,
  kms: LocalKms,
  enrolment?: Enrolment,
): void => {
  const put = putItem.bind(null, table);
  const { id: validator } = config;
  const { box, publicKey } = getTestKey(validator, enrolment?.key);
  const holder = getFirstHolder(config);
  put(itemKeys.vault(validator), {
    box,
    dataKey: kms.encrypt(dataKey, { validator }),
    publicKey: enrolment?.publicKey ?? publicKey,
  });
  put(itemKeys.config(validator), { config, hash: hashJson(config) });
  const context = { validator, node: holder, term: '1' };
  const principal = config.nodes.find(({ id }) => id === holder)?.principal;
  const grant = {
    Name: 'enrolment',
    GranteePrincipal: principal,
    Operations: ['Decrypt'],
    Constraints: { EncryptionContextEquals: context },
  };
  const { GrantToken } = kms.serve('CreateGrant', grant, { arn: rootArn }) as {
    GrantToken: string;
  };
  const written = applyWrite(
    undefined,
    enrol({
      validator,
      holder,
      evidence: proof({
        kind: 'attested',
        node: holder,
        term: t(1),
        atMs: enrolment?.enrolledMs ?? 1,
        how: 'No other copy of the key can sign.',
      }),
      attempt: attemptId.parse('enrol'),
      watermark: enrolment?.watermark ?? { kind: 'consensus', height: 90, round: 0, step: 3 },
      sealed: {
        node: holder,
        term: t(1),
        box,
        dataKey: kms.encrypt(dataKey, context),
        grantToken: GrantToken,
      },
    }),
  );
  if (written.outcome !== 'done') throw new Error('enrolment was refused');
  put(itemKeys.lease(validator), { ...written.lease });
};

export const enrolFleet = (
  table: Table,
  fleet: readonly ValidatorConfig[],
  kms: LocalKms,
  enrolment?: Enrolment,
): void => {
  for (const config of fleet) enrolValidator(table, config, kms, enrolment);
  putItem(table, itemKeys.fleet(), { validators: fleet.map(({ id }) => id) });
  for (const [id, shared] of Map.groupBy(findSharedMachines(fleet), (entry) => entry.validator)) {
    const validators = [...new Set(shared.flatMap(({ neighbours }) => neighbours))];
    putItem(table, itemKeys.neighbours(id), { version: 1, validators });
  }
};
