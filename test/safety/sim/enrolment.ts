import { marshall } from '@aws-sdk/util-dynamodb';
import { createCipheriv } from 'node:crypto';
import { itemKeys } from '../../../adapters/aws/items.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { attemptId, validatorId } from '../../../core/safety/ids.ts';
import { applyWrite, enrol } from '../../../core/safety/lease.ts';
import { hashJson } from '../../../core/canonical.ts';
import type { LocalKms } from '../../../local/aws/kms.ts';
import { rootArn } from '../../../local/aws/server.ts';
import { amber, proof, t } from '../../support/core.ts';
import type { Table } from './table.ts';
import { toPrivateKey, getRawPublicKey } from '../../../adapters/os/ed25519.ts';

/** A validator as `baton seal` and `baton apply` leave it, with a well-known test key. */

export const validator = validatorId.parse('hub-1');
export const seed = Buffer.alloc(32, 3);
export const publicKey = getRawPublicKey(toPrivateKey(seed)).toString('base64');
const dataKey = Buffer.alloc(32, 7);

const box = ((): string => {
  const nonce = Buffer.alloc(12, 1);
  const cipher = createCipheriv('aes-256-gcm', dataKey, nonce).setAAD(Buffer.from(validator));
  return Buffer.concat([nonce, cipher.update(seed), cipher.final(), cipher.getAuthTag()]).toString(
    'base64',
  );
})();

/** Strings that must never be logged or sent to operators. */
export const secrets = [
  'task-token-',
  'grant-token-',
  seed.toString('base64'),
  seed.toString('hex'),
  dataKey.toString('base64'),
  box,
];

export const enrolValidator = (table: Table, config: ValidatorConfig, kms: LocalKms): void => {
  const put = (pk: string, value: Record<string, unknown>): void => {
    table.set(marshall({ ...value, pk }, { removeUndefinedValues: true }), 'setup');
  };
  put(itemKeys.vault(validator), { box, dataKey: kms.encrypt(dataKey, { validator }), publicKey });
  put(itemKeys.config(validator), { config, hash: hashJson(config) });
  put(itemKeys.fleet(), { validators: [validator] });
  const context = { validator, node: amber, term: '1' };
  const principal = config.nodes.find(({ id }) => id === amber)?.principal;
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
      holder: amber,
      evidence: proof({ kind: 'attested', term: t(1), how: 'No other copy of the key can sign.' }),
      attempt: attemptId.parse('enrol'),
      watermark: { kind: 'consensus', height: 90, round: 0, step: 3 },
      sealed: {
        node: amber,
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
