import { createPublicKey, generateKeyPairSync, sign, type KeyObject } from 'node:crypto';
import { durationMs, type Clock } from '../../core/safety/time.ts';
import { randomHex } from '../../adapters/os/clock.ts';
import { toPrivateKey } from '../../adapters/os/ed25519.ts';
import { rootArn, ServiceError, type Caller } from './server.ts';

/**
 * Fake asymmetric KMS signing keys. They enforce the same rules as KMS for key spec, usage,
 * algorithm, message type, length and permissions.
 */

/** The actions that each caller ARN may perform on a key. The account's root may do everything. */
export type SigningPolicy = Readonly<Record<string, readonly string[]>>;

interface SigningKey {
  readonly arn: string;
  readonly spec: Spec;
  readonly key: KeyObject;
  readonly policy: SigningPolicy;
  enabled: boolean;
}

export interface LocalSigningOptions {
  readonly clock: Pick<Clock, 'sleep'>;
  readonly region: string;
  readonly account: string;
  /** The policy of keys that CreateKey creates. */
  readonly policy?: SigningPolicy;
  /** How long a signature takes. */
  readonly signMs?: number;
}

type SigningInput = Record<string, unknown>;

const specs = {
  ECC_NIST_EDWARDS25519: {
    algorithms: { ED25519_SHA_512: 'RAW', ED25519_PH_SHA_512: 'DIGEST' },
    make: () => generateKeyPairSync('ed25519'),
  },
  ECC_NIST_P256: {
    algorithms: { ECDSA_SHA_256: null },
    make: () => generateKeyPairSync('ec', { namedCurve: 'P-256' }),
  },
} as const;
type Spec = keyof typeof specs;

const maxMessageBytes = 4_096;
const invalidUsage = (message: string): ServiceError =>
  new ServiceError('InvalidKeyUsageException', message);

const checkSign = ({ spec }: SigningKey, input: SigningInput): Buffer => {
  const { SigningAlgorithm: algorithm, MessageType: type = 'RAW', Message: message } = input;
  if (typeof algorithm !== 'string') {
    throw new ServiceError('ValidationException', 'SigningAlgorithm is missing');
  }
  if (typeof message !== 'string' || message === '') {
    throw new ServiceError('ValidationException', 'Message is missing');
  }
  const supported = Object.entries<string | null>(specs[spec].algorithms).find(
    ([name]) => name === algorithm,
  );
  if (!supported) throw invalidUsage(`${algorithm} is no algorithm of ${spec}`);
  if (supported[1] !== null && type !== supported[1]) {
    throw new ServiceError(
      'ValidationException',
      `${algorithm} requires MessageType ${supported[1]}`,
    );
  }
  if (algorithm !== 'ED25519_SHA_512') {
    throw new ServiceError('UnsupportedOperationException', `${algorithm} is not served here`);
  }
  const bytes = Buffer.from(message, 'base64');
  if (bytes.length > maxMessageBytes) {
    throw new ServiceError(
      'ValidationException',
      `Message has ${bytes.length} bytes, at most ${maxMessageBytes}`,
    );
  }
  return bytes;
};

export class LocalSigning {
  readonly #options: LocalSigningOptions;
  readonly #keys = new Map<string, SigningKey>();
  /** How many signatures were made. */
  signed = 0;

  constructor(options: LocalSigningOptions) {
    this.#options = options;
  }

  #add(spec: Spec, key: KeyObject, policy: SigningPolicy): string {
    const { region, account } = this.#options;
    const id = [8, 4, 4, 4, 12].map((digits) => randomHex(digits / 2)).join('-');
    const arn = `arn:aws:kms:${region}:${account}:key/${id}`;
    this.#keys.set(arn, { arn, spec, key, policy, enabled: true });
    return arn;
  }

  /** Adds a key with imported material. @param seed 32 bytes. */
  importEd25519(seed: Buffer, policy: SigningPolicy): string {
    return this.#add('ECC_NIST_EDWARDS25519', toPrivateKey(seed), policy);
  }

  #create({ KeySpec: spec, KeyUsage: usage, MultiRegion: multi }: SigningInput): unknown {
    if (typeof spec !== 'string' || !(spec in specs)) {
      throw new ServiceError(
        'UnsupportedOperationException',
        `KeySpec ${String(spec)} is not served here`,
      );
    }
    if (usage !== 'SIGN_VERIFY') {
      throw new ServiceError('ValidationException', `KeyUsage ${String(usage)} is not served here`);
    }
    if (multi === true) {
      throw new ServiceError(
        'UnsupportedOperationException',
        'multi-Region keys are not served here',
      );
    }
    const arn = this.#add(
      spec as Spec,
      specs[spec as Spec].make().privateKey,
      this.#options.policy ?? {},
    );
    return {
      KeyMetadata: {
        KeyId: arn.split('/')[1],
        Arn: arn,
        KeySpec: spec,
        KeyUsage: usage,
        KeyState: 'Enabled',
        Enabled: true,
      },
    };
  }

  /** Finds the key, and checks that the caller may use it. */
  #use(action: string, { KeyId: id }: SigningInput, caller: Caller): SigningKey {
    const signingKey = [...this.#keys.values()].find(
      ({ arn }) => arn === id || arn.endsWith(`/${String(id)}`),
    );
    if (!signingKey) {
      throw new ServiceError('NotFoundException', `key ${JSON.stringify(id)} does not exist`);
    }
    if (caller.arn !== rootArn && signingKey.policy[caller.arn]?.includes(action) !== true) {
      throw new ServiceError(
        'AccessDeniedException',
        `${caller.arn} is not authorized to perform kms:${action} on ${signingKey.arn}`,
      );
    }
    if (!signingKey.enabled && action !== 'EnableKey') {
      throw new ServiceError('DisabledException', `${signingKey.arn} is disabled`);
    }
    return signingKey;
  }

  async #sign(input: SigningInput, caller: Caller): Promise<unknown> {
    const signingKey = this.#use('Sign', input, caller);
    const bytes = checkSign(signingKey, input);
    const { signMs = 0, clock } = this.#options;
    if (signMs > 0) await clock.sleep(durationMs(signMs));
    this.signed += 1;
    return {
      KeyId: signingKey.arn,
      Signature: sign(null, bytes, signingKey.key).toString('base64'),
      SigningAlgorithm: input['SigningAlgorithm'],
    };
  }

  #publicKey(input: SigningInput, caller: Caller): unknown {
    const { arn, spec, key } = this.#use('GetPublicKey', input, caller);
    const der = createPublicKey(key).export({ format: 'der', type: 'spki' });
    return {
      KeyId: arn,
      PublicKey: der.toString('base64'),
      KeySpec: spec,
      KeyUsage: 'SIGN_VERIFY',
      SigningAlgorithms: Object.keys(specs[spec].algorithms),
    };
  }

  /** Returns undefined for an action that it does not handle. */
  handle(action: string, input: SigningInput, caller: Caller): Promise<unknown> | undefined {
    if (action === 'Sign') return this.#sign(input, caller);
    if (action === 'GetPublicKey') return Promise.resolve(this.#publicKey(input, caller));
    if (action === 'CreateKey') {
      if (caller.arn !== rootArn) {
        throw new ServiceError(
          'AccessDeniedException',
          `${caller.arn} is not authorized to perform kms:CreateKey`,
        );
      }
      return Promise.resolve(this.#create(input));
    }
    if (action === 'DisableKey' || action === 'EnableKey') {
      this.#use(action, input, caller).enabled = action === 'EnableKey';
      return Promise.resolve({});
    }
    return undefined;
  }
}
