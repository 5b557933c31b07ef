import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Finding } from '../../../cli/operations/checks/finding.ts';
import {
  alive,
  baton,
  hub,
  batonText,
  records,
  set,
  text,
  printedJson,
  useCli,
  arbiter,
  members,
  writeValidators,
  seal,
  applyAttested,
  expectError,
  errorText,
} from '../../support/cli/cli-harness.ts';
import { amber, birch, cedar, robin, makeKeyFromSeed } from '../../support/core.ts';
import { publicKey, seed } from '../../support/chains/privval.ts';
import { linesWith } from '../../support/cli/messages.ts';

/** Commands for an active-active validator whose key is in KMS. */

useCli();

const kmsKey = 'arn:aws:kms:eu-central-1:123456789012:key/0a1b2c3d-0000-4000-8000-0123456789ab';
const spki = Buffer.concat([Buffer.from('302a300506032b6570032100', 'hex'), publicKey]);
const policyText = readFileSync(
  join(import.meta.dirname, '..', '..', '..', 'docs', 'signing-key-policy.json'),
  'utf8',
);
/** Fakes the responses of KMS for this one key. */
const kmsWith = (options: { spec?: string; der?: Buffer; policy?: string } = {}) => {
  const requests: string[] = [];
  const send = async ({
    constructor: { name },
    input,
  }: {
    constructor: { name: string };
    input: { KeyId?: string };
  }) => {
    requests.push(`${name} ${String(input.KeyId)}`);
    if (name === 'GetKeyPolicyCommand') return { Policy: options.policy ?? policyText };
    return {
      KeySpec: options.spec ?? 'ECC_NIST_EDWARDS25519',
      KeyUsage: 'SIGN_VERIFY',
      PublicKey: options.der ?? spki,
    };
  };
  set({ kms: { send } });
  return requests;
};
const inKms = (item: Record<string, unknown>): void => {
  item['custody'] = 'gate';
  item['kmsKey'] = kmsKey;
  item['chain'] = { kind: 'cometbft', chainId: 'c', publicKey: publicKey.toString('base64') };
  item['nodes'] = ['amber', 'birch', 'cedar'].map((name, index) => ({
    name,
    id: [amber, birch, cedar][index],
    principal: `arn:aws:iam::123456789012:role/baton-node-${name}`,
  }));
};
const sealedInstead = (item: Record<string, unknown>): void => {
  inKms(item);
  delete item['kmsKey'];
};
const yamlFile = (change = inKms): string => writeValidators(change);
const apply = (path = yamlFile()): Promise<number> => applyAttested(path);

describe('apply', () => {
  test('opens the arbiter without a sealed key, once KMS shows that the key is the validator’s', async () => {
    const requests = kmsWith();
    expect(await apply()).toBe(0);
    expect(requests).toEqual([`GetPublicKeyCommand ${kmsKey}`]);
    const floor = { kind: 'consensus', height: 102, round: 2_147_483_647, step: 3 };
    expect(await arbiter().read(hub)).toMatchObject({
      phase: 'open',
      watermark: floor,
    });
    expect(await records().readVault(hub)).toBe(undefined);
  });
  test.each<[string, Parameters<typeof kmsWith>[0], string]>([
    ['another key', { der: Buffer.concat([spki.subarray(0, 12), Buffer.alloc(32, 1)]) }, 'AQEB'],
    ['another curve', { spec: 'ECC_NIST_P256' }, 'ECC_NIST_P256'],
  ])('opens nothing for %s', async (_, options, reason) => {
    kmsWith(options);
    expect(await apply()).toBe(2);
    expectError({ code: 'KeyInvalid', message: expect.stringContaining(reason) as string });
    expect(await arbiter().read(hub)).toBe(undefined);
  });
  test('opens nothing if KMS does not respond', async () => {
    expect(await apply()).toBe(5);
    expectError({ code: 'KeyServiceFailed' });
    expect(errorText()).toMatchSnapshot();
    expect(await arbiter().read(hub)).toBe(undefined);
  });
  test('is refused with custody release, and for a key alias', async () => {
    const path = yamlFile((item) => {
      inKms(item);
      item['custody'] = 'release';
    });
    expect(await apply(path)).toBe(2);
    expectError({ code: 'ConfigInvalid', field: 'hub-1.kmsKey' });
    const alias = yamlFile((item) => {
      inKms(item);
      item['kmsKey'] = kmsKey.replace(/key\/.*/, 'alias/hub-1');
    });
    expect(await apply(alias)).toBe(2);
    expectError({ code: 'ConfigInvalid', field: 'validators.0.kmsKey' });
  });
});

describe('members', () => {
  test('get the key’s name, and no sealed key', async () => {
    kmsWith();
    await apply();
    expect(await batonText('gate', 'add', 'hub-1', 'amber')).toBe(0);
    expect(linesWith(text, 'KMS')).toMatchSnapshot();
    expect(await members().read(hub, amber)).toEqual({
      validator: hub,
      node: amber,
      version: 1,
      sealed: null,
      kmsKey,
      by: robin,
      atMs: expect.any(Number) as number,
    });
    expect(await baton('gate', 'add', 'hub-1', 'amber')).toBe(0);
    expect((await members().read(hub, amber))?.version).toBe(1);
    expect(await baton('gate', 'show', 'hub-1')).toBe(0);
    expect(printedJson).toMatchObject({
      nodes: [
        { id: amber, member: true },
        { id: birch, member: false },
        { id: cedar, member: false },
      ],
    });
    expect(await batonText('gate', 'remove', 'hub-1', 'amber')).toBe(0);
    expect(linesWith(text, 'SigningNodePolicy')).toMatchSnapshot();
    expect(await members().read(hub, amber)).toMatchObject({ version: 2, sealed: null });
    expect((await members().read(hub, amber))?.kmsKey).toBe(undefined);
  });
  test('are not added while KMS shows another key', async () => {
    kmsWith();
    await apply();
    kmsWith({ spec: 'ECC_NIST_P256' });
    expect(await baton('gate', 'add', 'hub-1', 'amber')).toBe(2);
    expectError({ code: 'KeyInvalid' });
    expect(await members().read(hub, amber)).toBe(undefined);
  });
  test('move from a sealed key to a KMS key by being added again', async () => {
    kmsWith();
    await seal(makeKeyFromSeed(seed).file);
    await apply(yamlFile(sealedInstead));
    await baton('gate', 'add', 'hub-1', 'birch');
    expect(await members().read(hub, birch)).toMatchObject({ version: 1, sealed: { node: birch } });
    expect(await batonText('plan', yamlFile())).toBe(0);
    expect(linesWith(text, 'kms:Sign')).toMatchSnapshot();
    await baton('apply', yamlFile(), '--yes');
    expect(await baton('gate', 'add', 'hub-1', 'birch')).toBe(0);
    expect(await members().read(hub, birch)).toMatchObject({ version: 2, sealed: null, kmsKey });
  });
});

test('doctor checks the key, and who may sign with it', async () => {
  kmsWith({ policy: '{}' });
  await apply();
  alive([amber, birch]);
  await baton('doctor', 'hub-1');
  const findByCheck = (check: string) =>
    (printedJson['findings'] as Finding[]).find((finding) => finding.check === check);
  expect(findByCheck('key')).toMatchObject({ state: 'ok' });
  expect(findByCheck('kms-key')).toMatchObject({ state: 'ok' });
  expect(findByCheck('kms-signers')).toMatchObject({ state: 'warn' });
  kmsWith();
  await baton('doctor', 'hub-1');
  expect(findByCheck('kms-signers')).toMatchObject({ state: 'ok' });
  set({ kms: { send: () => Promise.reject(new Error('no')) } });
  await baton('doctor', 'hub-1');
  expect([findByCheck('kms-key')?.state, findByCheck('kms-signers')?.state]).toEqual([
    'unknown',
    'unknown',
  ]);
});
