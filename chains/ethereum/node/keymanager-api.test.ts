import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { createSelfSigned } from '../../../test/support/certificate.ts';
import {
  chainRoot,
  folder,
  publicKeys,
  useEthereumFolder,
} from '../../../test/support/chains/ethereum.ts';
import { TlsServer } from '../../../test/support/tls-server.ts';
import { node } from '../config.ts';
import { ethereum } from '../index.ts';
import { Keymanager } from './keymanager.ts';
import { patientClock } from '../../../test/support/patient-clock.ts';

useEthereumFolder();

describe('a keymanager behind TLS', () => {
  const own = createSelfSigned();
  const holds = async (trusted: string | undefined): Promise<string[]> => {
    const server = new TlsServer(own, (_, response) => {
      response.end(JSON.stringify({ data: [{ validating_pubkey: publicKeys[0] }] }));
    });
    await server.start();
    onTestFinished(() => server.close());
    const caFile = join(folder, 'ca.pem');
    writeFileSync(caFile, trusted ?? '');
    const place = { url: server.url, tokenFile: null, caFile: trusted && caFile };
    return new Keymanager({ ...place, clock: patientClock, timeoutMs: 30_000 }).listLoaded(
      publicKeys,
    );
  };

  test('is called if caFile holds its certificate', async () => {
    expect(await holds(own.cert)).toEqual([publicKeys[0]]);
  });
  test.each([
    ['another certificate', createSelfSigned(2).cert],
    ['no caFile', undefined],
  ])('is refused with %s', async (_, trusted) => {
    await expect(holds(trusted)).rejects.toThrow('certificate');
  });
});

describe("the guard's file", () => {
  const guardConfig = (keymanager: object, more: object = {}) => ({
    kind: 'ethereum',
    mode: 'keymanager',
    publicKeys: [publicKeys[0]],
    genesisValidatorsRoot: chainRoot,
    beacon: 'http://127.0.0.1:5052',
    keymanager: {
      url: 'https://localhost:5062',
      tokenFile: null,
      restartProves: true,
      keystoreDirs: ['/k'],
      ...keymanager,
    },
    ...more,
  });
  const findIssue = (keymanager: object, more: object = {}): string[] | undefined =>
    node.safeParse(guardConfig(keymanager, more)).error?.issues.map(({ path }) => path.join('.'));

  test('gets a warning without proposers', () => {
    expect(ethereum.getWarning?.(guardConfig({}))).toContain('chain.keymanager.proposers');
    expect(ethereum.getWarning?.(guardConfig({ proposers: {} }))).toBe('');
  });
  test('accepts https with a caFile, on loopback only', () => {
    expect(findIssue({ caFile: '/ca.pem' })).toBeUndefined();
    expect(findIssue({ url: 'https://example.com' })).toEqual(['keymanager.url']);
    expect(findIssue({ url: 'http://localhost', caFile: '/ca.pem' })).toEqual([
      'keymanager.caFile',
    ]);
  });
  test('may not name another validator’s key', () => {
    expect(findIssue({ proposers: { default: {}, [publicKeys[0]]: {} } })).toBeUndefined();
    expect(findIssue({ proposers: { [publicKeys[1]]: {} } })).toEqual(['keymanager.proposers']);
    expect(findIssue({}, { exitKeys: [publicKeys[1]] })).toEqual(['exitKeys']);
  });
});
