import { LocalKms } from '../../../../local/aws/kms.ts';
import { dayMs, monotonicMs } from '../../../../core/safety/time.ts';
import type { Input } from './clients.ts';
import { functionArn } from './permissions.ts';
import { Prng } from '../prng.ts';

/** The local cloud's KMS, with seeded randomness and the SDK's binary fields. */

const releaseActions = ['ReEncryptFrom', 'ReEncryptTo', 'CreateGrant'];
/** A stream of its own, so that keys and nonces do not change the run's other draws. */
const kmsStream = 0x4b35;

export const createKms = (options: {
  readonly seed: number;
  readonly keyId: string;
  /** The principal that may seal, enrol and export. */
  readonly custodian?: string;
  readonly getWallMs?: () => number;
  /** The custody keys of all stacks in the Region. */
  readonly others?: readonly LocalKms[];
}): LocalKms => {
  const { seed, keyId, custodian, others = [] } = options;
  const random = new Prng(seed + (kmsStream + others.length) * 2 ** 32);
  return new LocalKms({
    keyId,
    others,
    policy: {
      [functionArn('ReleaseKey')]: releaseActions,
      [functionArn('Reinstate')]: releaseActions,
      [functionArn('Prune')]: ['ListGrants', 'RevokeGrant'],
      ...(custodian && { [custodian]: [...releaseActions, 'GenerateDataKey'] }),
    },
    // So long that a move works only with the grant's token.
    grantDelayMs: dayMs / 2,
    clock: { monotonicMs: () => monotonicMs(options.getWallMs?.() ?? 0) },
    randomHex: (bytes) => random.hex(bytes),
  });
};

/** The service speaks base64, as on the wire. The SDK's commands hold bytes instead. */
export const callKms = (kms: LocalKms, action: string, input: Input, arn: string): Input => {
  const blob = input['CiphertextBlob'] as Uint8Array | undefined;
  const request = { ...input, CiphertextBlob: blob && Buffer.from(blob).toString('base64') };
  const response = kms.serve(action, request, { arn }) as Input;
  for (const field of ['CiphertextBlob', 'Plaintext']) {
    if (typeof response[field] === 'string')
      response[field] = Buffer.from(response[field], 'base64');
  }
  return response;
};
