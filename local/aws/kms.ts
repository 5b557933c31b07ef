import { createCipheriv, createDecipheriv } from 'node:crypto';
import { parseSessionRole } from '../../core/config/roles.ts';
import { canonicalJson } from '../../core/canonical.ts';
import type { Clock } from '../../core/safety/time.ts';
import { randomHex } from '../../adapters/os/clock.ts';
import type { LocalSigning } from './kms-signing.ts';
import { rootArn, ServiceError, type Caller, type Service } from './server.ts';

/**
 * A fake KMS with one symmetric key and optional signing keys. Blobs are bound to their encryption
 * context, and grants decide who may decrypt which.
 */

interface Grant {
  readonly id: string;
  readonly token: string;
  readonly name: string;
  readonly grantee: string;
  readonly retiree?: string;
  readonly operations: readonly string[];
  readonly context: Readonly<Record<string, string>>;
  readonly createdMs: number;
}

export interface LocalKmsOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly keyId: string;
  /**
   * The key policy: the actions of each caller, where the session name `*` stands for any, also
   * of the permission set with that role's name. Any other caller needs a grant.
   */
  readonly policy: Readonly<Record<string, readonly string[]>>;
  /** How long a grant takes to apply without its token, in milliseconds. */
  readonly grantDelayMs: number;
  /** Custody keys of other stacks in this Region. */
  readonly others?: readonly LocalKms[];
  /** Validators' own keys. */
  readonly signing?: LocalSigning;
  /** The key material of an earlier run, so that its blobs still decrypt. Random by default. */
  readonly master?: Buffer;
  /** The simulator passes a seeded source. */
  readonly randomHex?: (bytes: number) => string;
}

type KmsInput = Record<string, unknown>;
type EncryptionContext = Record<string, string>;

const requireText = (input: KmsInput, name: string): string => {
  const value = input[name];
  if (typeof value !== 'string' || value === '') {
    throw new ServiceError('ValidationException', `${name} is missing`);
  }
  return value;
};

const parseContext = (value: unknown): EncryptionContext => {
  const entries = (value ?? {}) as Record<string, unknown>;
  for (const [key, item] of Object.entries(entries)) {
    if (typeof item !== 'string') {
      throw new ServiceError('ValidationException', `the context value of ${key} is not a string`);
    }
  }
  return entries as EncryptionContext;
};

/** A grant names one session, or a role and thereby all its sessions. */
const isPrincipal = ({ arn }: Caller, principal: string | undefined): boolean =>
  principal === arn ||
  principal === arn.replace(/:sts::(\d+):assumed-role\/([^/]+)\/.*/, ':iam::$1:role/$2');

/** Ends a dry run that has passed every check, before it has any effect. */
const stopIfDryRun = (input: KmsInput): void => {
  if (input['DryRun'] !== true) return;
  throw new ServiceError('DryRunOperationException', 'the request would have succeeded');
};

const needEnabledKey = ['GenerateDataKey', 'ReEncrypt', 'Decrypt', 'CreateGrant'];

export class LocalKms implements Service {
  readonly target = 'TrentService';
  keyState: 'Enabled' | 'Disabled' | 'PendingDeletion' = 'Enabled';
  readonly #options: LocalKmsOptions;
  readonly #master: Buffer;
  readonly #grants: Grant[] = [];

  constructor(options: LocalKmsOptions) {
    this.#options = options;
    this.#master = options.master ?? this.#random(32);
  }

  get grants(): readonly Grant[] {
    return this.#grants;
  }

  #random(bytes: number): Buffer {
    return Buffer.from((this.#options.randomHex ?? randomHex)(bytes), 'hex');
  }

  #checkKey(input: KmsInput, field = 'KeyId'): void {
    if (input[field] !== undefined && input[field] !== this.#options.keyId) {
      throw new ServiceError(
        'NotFoundException',
        `key ${JSON.stringify(input[field])} does not exist`,
      );
    }
  }

  /** Returns the blob that `Decrypt` opens under this context. Checks no permission. */
  encrypt(plain: Buffer, context: EncryptionContext): string {
    const nonce = this.#random(12);
    const cipher = createCipheriv('aes-256-gcm', this.#master, nonce).setAAD(
      Buffer.from(canonicalJson(context)),
    );
    return Buffer.concat([
      nonce,
      cipher.update(plain),
      cipher.final(),
      cipher.getAuthTag(),
    ]).toString('base64');
  }

  #decrypt(blob: string, context: EncryptionContext): Buffer {
    const bytes = Buffer.from(blob, 'base64');
    try {
      const decipher = createDecipheriv('aes-256-gcm', this.#master, bytes.subarray(0, 12)).setAAD(
        Buffer.from(canonicalJson(context)),
      );
      decipher.setAuthTag(bytes.subarray(-16));
      return Buffer.concat([decipher.update(bytes.subarray(12, -16)), decipher.final()]);
    } catch {
      throw new ServiceError(
        'InvalidCiphertextException',
        'the blob does not belong to this encryption context',
      );
    }
  }

  #hasPropagated({ createdMs }: Grant): boolean {
    return this.#options.clock.monotonicMs() - createdMs >= this.#options.grantDelayMs;
  }

  #hasGrant(
    caller: Caller,
    action: string,
    context: EncryptionContext,
    tokens: readonly unknown[],
  ): boolean {
    return this.#grants.some(
      (grant) =>
        isPrincipal(caller, grant.grantee) &&
        grant.operations.includes(action) &&
        canonicalJson(grant.context) === canonicalJson(context) &&
        (tokens.includes(grant.token) || this.#hasPropagated(grant)),
    );
  }

  #authorize(
    caller: Caller,
    action: string,
    context: EncryptionContext,
    tokens: unknown = [],
  ): void {
    const { policy } = this.#options;
    const anySession = caller.arn.replace(/\/.*/, `/${parseSessionRole(caller.arn)}/*`);
    const actions = policy[caller.arn] ?? policy[anySession];
    if (caller.arn === rootArn || actions?.includes(action)) return;
    if (this.#hasGrant(caller, action, context, Array.isArray(tokens) ? tokens : [])) return;
    throw new ServiceError(
      'AccessDeniedException',
      `${caller.arn} is not authorized to perform kms:${action}`,
    );
  }

  #generateDataKey(input: KmsInput, caller: Caller): unknown {
    this.#checkKey(input);
    const context = parseContext(input['EncryptionContext']);
    this.#authorize(caller, 'GenerateDataKey', context);
    const plain = this.#random(32);
    return {
      KeyId: this.#options.keyId,
      Plaintext: plain.toString('base64'),
      CiphertextBlob: this.encrypt(plain, context),
    };
  }

  #reEncrypt(input: KmsInput, caller: Caller): unknown {
    const target =
      this.#options.others?.find((kms) => kms.#options.keyId === input['DestinationKeyId']) ?? this;
    target.#checkKey(input, 'DestinationKeyId');
    const from = parseContext(input['SourceEncryptionContext']);
    const to = parseContext(input['DestinationEncryptionContext']);
    this.#authorize(caller, 'ReEncryptFrom', from);
    target.#authorize(caller, 'ReEncryptTo', to);
    const plain = this.#decrypt(requireText(input, 'CiphertextBlob'), from);
    stopIfDryRun(input);
    const blob = target.encrypt(plain, to);
    return { KeyId: target.#options.keyId, SourceKeyId: this.#options.keyId, CiphertextBlob: blob };
  }

  #decryptFor(input: KmsInput, caller: Caller): unknown {
    this.#checkKey(input);
    const context = parseContext(input['EncryptionContext']);
    this.#authorize(caller, 'Decrypt', context, input['GrantTokens']);
    if (String(input['DryRunModifiers']) === 'IGNORE_CIPHERTEXT') stopIfDryRun(input);
    const plain = this.#decrypt(requireText(input, 'CiphertextBlob'), context);
    stopIfDryRun(input);
    return { KeyId: this.#options.keyId, Plaintext: plain.toString('base64') };
  }

  #createGrant(input: KmsInput, caller: Caller): unknown {
    this.#checkKey(input);
    this.#authorize(caller, 'CreateGrant', {});
    const constraints = (input['Constraints'] ?? {}) as KmsInput;
    const requested = {
      name: requireText(input, 'Name'),
      grantee: requireText(input, 'GranteePrincipal'),
      operations: (input['Operations'] ?? []) as string[],
      context: parseContext(constraints['EncryptionContextEquals']),
    };
    if (Object.keys(requested.context).length === 0) {
      throw new ServiceError(
        'ValidationException',
        'a grant without EncryptionContextEquals is not served here',
      );
    }
    stopIfDryRun(input);
    const existing = this.#grants.find(
      ({ name, grantee, operations, context }) =>
        canonicalJson({ name, grantee, operations, context }) === canonicalJson(requested),
    );
    const created = existing ?? {
      ...requested,
      ...(typeof input['RetiringPrincipal'] === 'string' && {
        retiree: input['RetiringPrincipal'],
      }),
      id: this.#random(32).toString('hex'),
      token: `grant-token-${this.#random(48).toString('base64')}`,
      createdMs: this.#options.clock.monotonicMs(),
    };
    if (!existing) this.#grants.push(created);
    return { GrantId: created.id, GrantToken: created.token };
  }

  /** Omits the grants that have not propagated yet. */
  #listGrants(input: KmsInput, caller: Caller): unknown {
    this.#checkKey(input);
    this.#authorize(caller, 'ListGrants', {});
    const listed = this.#grants
      .filter((grant) => this.#hasPropagated(grant))
      .filter(({ grantee }) => (input['GranteePrincipal'] ?? grantee) === grantee);
    const start = Number(input['Marker'] ?? 0);
    const end = start + Number(input['Limit'] ?? 50);
    const Grants = listed.slice(start, end).map(({ id, name, grantee, operations, context }) => ({
      GrantId: id,
      Name: name,
      GranteePrincipal: grantee,
      Operations: operations,
      Constraints: { EncryptionContextEquals: context },
    }));
    const Truncated = end < listed.length;
    return { Grants, Truncated, ...(Truncated && { NextMarker: String(end) }) };
  }

  #revokeGrant(input: KmsInput, caller: Caller): unknown {
    this.#checkKey(input);
    this.#authorize(caller, 'RevokeGrant', {});
    const index = this.#grants.findIndex(({ id }) => id === input['GrantId']);
    if (index < 0) throw new ServiceError('NotFoundException', 'there is no such grant');
    this.#grants.splice(index, 1);
    return {};
  }

  /** The grant alone decides who may retire it. */
  #retireGrant(input: KmsInput, caller: Caller): unknown {
    this.#checkKey(input);
    const grant = this.#grants.find(
      ({ id, token }) => id === input['GrantId'] || token === input['GrantToken'],
    );
    if (!grant) throw new ServiceError('NotFoundException', 'there is no such grant');
    if (!isPrincipal(caller, grant.retiree)) {
      throw new ServiceError(
        'AccessDeniedException',
        `${caller.arn} is not authorized to perform kms:RetireGrant`,
      );
    }
    this.#grants.splice(this.#grants.indexOf(grant), 1);
    return {};
  }

  async handle(action: string, input: KmsInput, caller: Caller): Promise<unknown> {
    const signed = this.#options.signing?.handle(action, input, caller);
    return signed ?? this.serve(action, input, caller);
  }

  /** The actions of the custody key. Synchronous, so that the simulator can call them too. */
  serve(action: string, input: KmsInput, caller: Caller): unknown {
    if (this.keyState !== 'Enabled' && needEnabledKey.includes(action)) {
      const code = this.keyState === 'Disabled' ? 'DisabledException' : 'KMSInvalidStateException';
      throw new ServiceError(code, `the key is in the state ${this.keyState}`);
    }
    switch (action) {
      case 'DescribeKey':
        if (input['KeyId'] !== this.#options.keyId) {
          throw new ServiceError('NotFoundException', 'there is no such key');
        }
        return { KeyMetadata: { Arn: this.#options.keyId, KeyState: this.keyState } };
      case 'GenerateDataKey':
        return this.#generateDataKey(input, caller);
      case 'ReEncrypt':
        return this.#reEncrypt(input, caller);
      case 'Decrypt':
        return this.#decryptFor(input, caller);
      case 'CreateGrant':
        return this.#createGrant(input, caller);
      case 'ListGrants':
        return this.#listGrants(input, caller);
      case 'RevokeGrant':
        return this.#revokeGrant(input, caller);
      case 'RetireGrant':
        return this.#retireGrant(input, caller);
      default:
        throw new ServiceError('UnknownOperationException', `kms:${action} is not served here`);
    }
  }
}
