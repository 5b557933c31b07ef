import {
  CreateKeyCommand,
  DisableKeyCommand,
  GetPublicKeyCommand,
  KMSClient,
  SignCommand,
} from '@aws-sdk/client-kms';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { createPublicKey, verify } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ArbiterStore } from '../../../adapters/aws/stores/arbiter.ts';
import { KmsKey } from '../../../adapters/aws/kms/kms-key.ts';
import { CometbftMemberDriver } from '../../../chains/cometbft/node/member-driver.ts';
import type { ConnectionOptions } from '../../../chains/cometbft/node/privval/connection.ts';
import type { Vote } from '../../../chains/cometbft/node/privval/read.ts';
import { signBytes } from '../../../chains/cometbft/node/privval/write.ts';
import { StateFile } from '../../../chains/shared/signer/watermark-file.ts';
import { kmsKeyArn, type KmsKeyArn } from '../../../core/config/kms-key.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import { createMemberKeyOpener } from '../../../guard/member/member-key.ts';
import { LocalKms } from '../../../local/aws/kms.ts';
import { LocalSigning } from '../../../local/aws/kms-signing.ts';
import { rootArn, startAwsServer, type AwsServer } from '../../../local/aws/server.ts';
import { startDynamo, type LocalDynamo } from '../../../local/dynamo.ts';
import { getRawPublicKey } from '../../../adapters/os/ed25519.ts';
import { amber, attempt, birch, cedar, v } from '../../support/core.ts';
import { block, dir, useFolder, vote } from '../../support/chains/privval.ts';
import { wording } from '../../support/message-matchers.ts';
import { patientClock } from '../../support/patient-clock.ts';

/**
 * Three members sign with a key held in KMS, through the real SDK client and a fake KMS that
 * refuses what the real service refuses.
 */

useFolder();

const nodeArn = (node: string): string => `arn:aws:sts::123456789012:assumed-role/node/${node}`;
const allowedActions = ['Sign', 'GetPublicKey'];
const signing = new LocalSigning({
  clock: patientClock,
  region: 'us-east-1',
  account: '123456789012',
  policy: {
    [nodeArn(amber)]: allowedActions,
    [nodeArn(birch)]: allowedActions,
    [nodeArn(cedar)]: allowedActions,
  },
});
let server: AwsServer;
let dynamo: LocalDynamo;
const kmsAs = (arn: string): KMSClient =>
  new KMSClient({
    region: 'us-east-1',
    endpoint: server.endpoint,
    credentials: server.principal(arn),
    maxAttempts: 1,
  });

beforeAll(async () => {
  server = await startAwsServer([
    new LocalKms({ clock: patientClock, keyId: 'key', grantDelayMs: 1, policy: {}, signing }),
  ]);
  dynamo = await startDynamo('baton');
});
afterAll(async () => {
  await server.close();
  await dynamo.close();
});

const createKey = async (
  spec: 'ECC_NIST_EDWARDS25519' | 'ECC_NIST_P256' = 'ECC_NIST_EDWARDS25519',
): Promise<{ arn: KmsKeyArn; publicKey: string }> => {
  const client = kmsAs(rootArn);
  const { KeyMetadata } = await client.send(
    new CreateKeyCommand({ KeySpec: spec, KeyUsage: 'SIGN_VERIFY' }),
  );
  const { PublicKey } = await client.send(new GetPublicKeyCommand({ KeyId: KeyMetadata?.Arn }));
  const key = createPublicKey({ key: Buffer.from(PublicKey ?? []), format: 'der', type: 'spki' });
  return {
    arn: kmsKeyArn.parse(KeyMetadata?.Arn),
    publicKey: spec === 'ECC_NIST_P256' ? '' : getRawPublicKey(key).toString('base64'),
  };
};

describe('the local KMS refuses', () => {
  const raw = {
    Message: Buffer.from('m'),
    MessageType: 'RAW',
    SigningAlgorithm: 'ED25519_SHA_512',
  } as const;
  test.each<[string, object, string]>([
    [
      'an algorithm of another curve',
      { SigningAlgorithm: 'ECDSA_SHA_256' },
      'InvalidKeyUsageException',
    ],
    ['a digest', { MessageType: 'DIGEST' }, 'ValidationException'],
    [
      'the prehashed algorithm over a message',
      { SigningAlgorithm: 'ED25519_PH_SHA_512' },
      'ValidationException',
    ],
    [
      'the prehashed algorithm, which is another signature',
      { SigningAlgorithm: 'ED25519_PH_SHA_512', MessageType: 'DIGEST' },
      'UnsupportedOperationException',
    ],
    ['a message that is too long', { Message: Buffer.alloc(4_097) }, 'ValidationException'],
  ])('%s', async (_, overrides, name) => {
    const { arn } = await createKey();
    await expect(
      kmsAs(nodeArn(amber)).send(new SignCommand({ KeyId: arn, ...raw, ...overrides })),
    ).rejects.toMatchObject({ name });
  });
  test('Ed25519 with a P-256 key, a missing key, a disabled key, and a caller outside the policy', async () => {
    const { arn: p256 } = await createKey('ECC_NIST_P256');
    const { arn } = await createKey();
    const node = kmsAs(nodeArn(amber));
    await expect(node.send(new SignCommand({ KeyId: p256, ...raw }))).rejects.toMatchObject({
      name: 'InvalidKeyUsageException',
    });
    await expect(
      node.send(new SignCommand({ KeyId: arn.replace(/.$/, 'x'), ...raw })),
    ).rejects.toMatchObject({ name: 'NotFoundException' });
    await expect(
      kmsAs(nodeArn('other')).send(new SignCommand({ KeyId: arn, ...raw })),
    ).rejects.toMatchObject({ name: 'AccessDeniedException' });
    await expect(
      node.send(
        new CreateKeyCommand({ KeySpec: 'ECC_NIST_EDWARDS25519', KeyUsage: 'SIGN_VERIFY' }),
      ),
    ).rejects.toMatchObject({
      name: 'AccessDeniedException',
    });
    await kmsAs(rootArn).send(new DisableKeyCommand({ KeyId: arn }));
    await expect(node.send(new SignCommand({ KeyId: arn, ...raw }))).rejects.toMatchObject({
      name: 'DisabledException',
    });
  });
});

describe("the guard accepts a membership's key", () => {
  const makeMember = (kmsKey: KmsKeyArn) => ({
    validator: v,
    node: amber,
    version: 1,
    sealed: null,
    kmsKey,
    by: 'kim',
    atMs: 1,
  });
  const never = new AbortController().signal;
  const keys = { open: async () => Buffer.from('sealed') };
  const open = (publicKey: string | null, kmsKey: KmsKeyArn, as = nodeArn(amber)) =>
    createMemberKeyOpener({
      config: { validator: v },
      keys,
      publicKey,
      clientFor: () => kmsAs(as),
    })(makeMember(kmsKey), never);
  test("if it is the validator's key", async () => {
    const { arn, publicKey } = await createKey();
    expect(await open(publicKey, arn)).toBeInstanceOf(KmsKey);
    await expect(open((await createKey()).publicKey, arn)).rejects.toMatchObject({
      code: 'KeyInvalid',
    });
    await expect(open(publicKey, (await createKey('ECC_NIST_P256')).arn)).rejects.toMatchObject({
      code: 'KeyInvalid',
    });
    await expect(open(publicKey, arn, nodeArn('other'))).rejects.toMatchObject({
      code: 'KeyServiceFailed',
      message: wording('AccessDeniedException'),
    });
    await expect(open(null, arn)).rejects.toMatchObject({ code: 'KeyMissing' });
  });
  test('if it is sealed, as before', async () => {
    const sealed = { node: amber, term: 1, box: 'Ym94', dataKey: 'a2V5', grantToken: 'g' } as never;
    const given = await createMemberKeyOpener({ config: { validator: v }, keys, publicKey: null })(
      { ...makeMember(undefined as never), sealed },
      never,
    );
    expect(given).toEqual(Buffer.from('sealed'));
  });
});

/** A member with its own disk and credentials. Its node requests signatures through `sign`. */
const startMember = async (
  node: NodeId,
  options: { arn: KmsKeyArn; publicKey: string; arbiter: Pick<ArbiterStore, 'claim'>; as?: string },
) => {
  const dialled: ConnectionOptions[] = [];
  const chain = {
    kind: 'cometbft',
    chainId: 'c',
    publicKey: options.publicKey,
    socket: 'unix:///run/x.sock',
    rpc: 'http://127.0.0.1:1',
  } as const;
  const driver = new CometbftMemberDriver({
    config: { validator: v, node, chain, paths: { stateDir: dir } },
    state: new StateFile(join(dir, `${node}.json`)),
    clock: patientClock,
    maySign: () => true,
    claim: (claim, signal) => options.arbiter.claim(claim, signal),
    dial: (options) => {
      dialled.push(options);
      return { connected: true, run: async () => undefined };
    },
    fetchJson: async () => ({
      result: { sync_info: { latest_block_height: '7', catching_up: false } },
    }),
  });
  await driver.run(new AbortController().signal);
  await driver.activate(
    new KmsKey({
      client: kmsAs(options.as ?? nodeArn(node)),
      arn: options.arn,
      publicKey: options.publicKey,
    }),
  );
  return { driver, sign: async (duty: Vote) => dialled[0]?.signer.sign(duty, 'c') };
};
const startingWatermark = { kind: 'consensus', height: 3, round: 2_147_483_647, step: 3 } as const;

test('three members with the key in KMS produce one signature per duty, and none once the arbiter is closed', async () => {
  const { arn, publicKey } = await createKey();
  const client = new DynamoDBClient({
    region: 'us-east-1',
    endpoint: dynamo.endpoint,
    credentials: server.principal(rootArn),
  });
  const arbiter = new ArbiterStore({ client, table: 'baton' });
  await arbiter.open({ validator: v, startingWatermark, attempt: attempt('open') });
  const members = await Promise.all(
    [amber, birch, cedar].map((node) => startMember(node, { arn, publicKey, arbiter })),
  );
  const raw = createPublicKey({
    key: Buffer.concat([
      Buffer.from('302a300506032b6570032100', 'hex'),
      Buffer.from(publicKey, 'base64'),
    ]),
    format: 'der',
    type: 'spki',
  });
  for (const height of [5n, 6n]) {
    const requests = members.map(({ sign }, index) =>
      sign(
        vote({
          height,
          blockId: block(index === 2 ? 2 : 1),
          timestamp: { seconds: BigInt(index + 1), nanos: 0 },
        }),
      ),
    );
    const left = (await Promise.all(requests)).flatMap((outcome) =>
      outcome?.ok ? [outcome.signed] : [],
    );
    expect(left.length).toBeGreaterThan(0);
    expect(new Set(left.map(({ signature }) => Buffer.from(signature).toString('hex'))).size).toBe(
      1,
    );
    const blocks = [1, 2].filter((fill) =>
      verify(
        null,
        signBytes(vote({ height, blockId: block(fill) }), 'c', left[0]?.timestamp),
        raw,
        left[0]?.signature ?? new Uint8Array(),
      ),
    );
    expect(blocks.length).toBe(1);
  }
  await arbiter.close({ validator: v, attempt: attempt('close') });
  for (const { sign } of members) {
    expect(await sign(vote({ height: 7n }))).toMatchObject({ ok: false, code: 5 });
  }
});

test('a member without kms:Sign, or with the wrong public key, signs nothing and reports why', async () => {
  const { arn, publicKey } = await createKey();
  const other = await createKey();
  const arbiter = { claim: () => Promise.reject(new Error('it must not be called')) };
  const denied = await startMember(amber, { arn, publicKey, arbiter, as: nodeArn('other') });
  expect(await denied.sign(vote())).toMatchObject({ ok: false, code: 6 });
  const { distress } = await denied.driver.health(true, new AbortController().signal);
  expect(distress).toEqual({
    code: 'KeyServiceFailed',
    message: wording('AccessDeniedException'),
  });
  const wrong = await startMember(birch, { arn, publicKey: other.publicKey, arbiter });
  expect(await wrong.sign(vote())).toMatchObject({ ok: false, code: 6 });
});

test('control: without a working arbiter, two members sign different messages for one duty', async () => {
  const { arn, publicKey } = await createKey();
  const agrees = {
    claim: async (claim: Parameters<ArbiterStore['claim']>[0]) =>
      ({ outcome: 'repeat', claimed: claim.claimed }) as const,
  };
  const item = await startMember(amber, { arn, publicKey, arbiter: agrees });
  const two = await startMember(birch, { arn, publicKey, arbiter: agrees });
  const left = [await item.sign(vote()), await two.sign(vote({ blockId: block(2) }))].flatMap(
    (outcome) => (outcome?.ok ? [Buffer.from(outcome.signed.signature)] : []),
  );
  expect(left.length).toBe(2);
  expect(left[0]?.equals(left[1] ?? Buffer.alloc(0))).toBe(false);
});
