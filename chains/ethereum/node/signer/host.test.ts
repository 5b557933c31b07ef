import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { formatDistress } from '../../../../core/guard/distress.ts';
import { freePort } from '../../../../local/loopback.ts';
import { systemClock } from '../../../../adapters/os/clock.ts';
import { parseOwners } from '../../../../adapters/os/socket-owner.ts';
import { makeBeaconState, serveBeacon } from '../../../../test/support/chains/beacon.ts';
import { amber, v } from '../../../../test/support/core.ts';
import {
  makeBlockRequest,
  chainRoot,
  startingWatermark,
  folder,
  fork,
  keyFile,
  publicKeys,
  useEthereumFolder,
  makeVoteRequest,
} from '../../../../test/support/chains/ethereum.ts';
import { StateFile } from '../../../shared/signer/watermark-file.ts';
import oracle from '../../fixtures/roots.json' with { type: 'json' };
import { parseNode } from '../../config.ts';
import { SignerDriver } from '../driver-signer.ts';
import { EthereumMemberDriver } from '../member-driver.ts';
import { hashDuty, computeSigningRoot, signRequest } from './duties.ts';

/** What each user of the node gets from the signer, while the beacon node is at slot 40. */

useEthereumFolder();
const ownUid = process.getuid?.() ?? 0;
const ours = `0x${'Ab'.repeat(20)}`;
const registration = (recipient: string) => ({
  type: 'VALIDATOR_REGISTRATION',
  validator_registration: {
    fee_recipient: recipient,
    gas_limit: '1',
    timestamp: '1',
    pubkey: publicKeys[0],
  },
});

const withRoot = (type: string): object => {
  const found = oracle.cases.find(({ request }) => request.type === type);
  return { ...found?.request, fork_info: fork, signingRoot: found?.root };
};

describe.each(['release', 'gate'])('custody %s', (custody) => {
  const opened = async (
    more: object = {},
    unit: { uid: number; container?: number | null } = { uid: ownUid },
  ) => {
    const beacon = await serveBeacon(makeBeaconState());
    const signerPort = await freePort();
    const chain = parseNode({
      kind: 'ethereum',
      mode: 'signer',
      publicKeys,
      genesisValidatorsRoot: chainRoot,
      slotsPerEpoch: 8,
      beacon: beacon.url,
      signerPort,
      ...more,
    });
    const options = {
      config: { validator: v, node: amber, chain, paths: { stateDir: folder } },
      state: new StateFile(join(folder, 'watermark.json')),
      clock: systemClock,
      maySign: () => true,
      unitUid: async () => unit.uid,
      containerUid: async () => unit.container,
      claim: async ({ claimed }: { claimed: unknown }) => ({ outcome: 'repeat', claimed }),
    } as never;
    const driver =
      custody === 'gate' ? new EthereumMemberDriver(options) : new SignerDriver(options);
    const stop = new AbortController();
    const running = driver.run(stop.signal);
    onTestFinished(async () => {
      stop.abort();
      await Promise.all([running, beacon.close()]);
    });
    await driver.activate(
      (custody === 'gate' ? keyFile() : { key: keyFile(), floor: startingWatermark }) as never,
    );
    await vi.waitFor(() => fetch(`http://127.0.0.1:${signerPort}/upcheck`));
    const url = `http://127.0.0.1:${signerPort}/api/v1/eth2/sign/${publicKeys[0]}`;
    const sign = async (body: unknown) =>
      (await fetch(url, { method: 'POST', body: JSON.stringify(body) })).status;
    return {
      signerPort,
      sign,
      distress: async () => formatDistress((await driver.health(true, stop.signal)).distress),
    };
  };

  test('duties far ahead are refused, and block no honest duty', async () => {
    const { sign } = await opened();
    expect([
      await sign(makeVoteRequest(4, 10 ** 12)),
      await sign(makeBlockRequest(9 * 10 ** 14)),
      await sign(makeVoteRequest(4, 9)),
    ]).toEqual([412, 412, 412]);
    expect([await sign(makeVoteRequest(4, 5)), await sign(makeBlockRequest(41))]).toEqual([
      200, 200,
    ]);
  });

  test('a registration is signed for a listed fee recipient only', async () => {
    const { sign } = await opened({ feeRecipients: [ours] });
    expect([
      await sign(registration(ours.toLowerCase())),
      await sign(registration(`0x${'cd'.repeat(20)}`)),
    ]).toEqual([200, 412]);
  });

  test('a registration is signed for the beacon node’s network, unless one is configured', async () => {
    const duty = hashDuty(signRequest.parse(registration(ours)), () => 0);
    const root = computeSigningRoot({ duty, fork: undefined, genesisForkVersion: '0x00000001' });
    const request = { ...registration(ours), signingRoot: `0x${root.toString('hex')}` };
    expect(await (await opened()).sign(request)).toBe(200);
    expect(await (await opened({ genesisForkVersion: '0x00000000' })).sign(request)).toBe(400);
  });

  test("a proposer's preferences are signed for a listed fee recipient only", async () => {
    const preferences = withRoot('PROPOSER_PREFERENCES');
    const listed = await opened({ feeRecipients: [`0x${'06'.repeat(20)}`] });
    expect(await listed.sign(preferences)).toBe(200);
    expect(await (await opened({ feeRecipients: [ours] })).sign(preferences)).toBe(412);
  });

  test("an exit is signed for a listed key only, under Capella's fork version", async () => {
    const exit = withRoot('VOLUNTARY_EXIT');
    expect(await (await opened()).sign(exit)).toBe(412);
    expect(await (await opened({ exitKeys: [publicKeys[1]] })).sign(exit)).toBe(412);
    expect(await (await opened({ exitKeys: [publicKeys[0]] })).sign(exit)).toBe(200);
  });

  test('a user other than the unit’s is refused, which is reported until the client has called', async () => {
    const unit = { uid: ownUid + 1 };
    const { sign, distress } = await opened({}, unit);
    expect([await sign(makeVoteRequest(4, 5)), await sign(registration(ours))]).toEqual([403, 403]);
    expect(await distress()).toMatch(/^CallerRefused: .*chain\.clientUid/);
    unit.uid = ownUid;
    expect([await sign(makeVoteRequest(4, 5)), await distress()]).toEqual([200, null]);
  });

  test("the user of the unit's container gets signatures", async () => {
    const { sign, distress } = await opened({}, { uid: ownUid + 1, container: ownUid });
    expect([await distress(), await sign(makeVoteRequest(4, 5))]).toEqual([null, 200]);
  });

  test("a container's user that cannot be found makes the node not ready, unless clientUid is set", async () => {
    const unit = { uid: ownUid + 1, container: null };
    const { distress } = await opened({}, unit);
    await expect.poll(distress).toMatch(/^ClientUnknown: .*chain\.clientUid/);
    const configured = await opened({ clientUid: ownUid }, unit);
    expect([await configured.distress(), await configured.sign(makeVoteRequest(4, 5))]).toEqual([
      null,
      200,
    ]);
  });

  test.runIf(ownUid === 0)(
    'the kernel identifies the user, and clientUid takes precedence over the unit',
    async () => {
      const { signerPort } = await opened({ clientUid: 1_234 });
      const body = JSON.stringify(registration(ours));
      const request = `POST /api/v1/eth2/sign/${publicKeys[0]} HTTP/1.1\r\nhost: localhost\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
      const script = `exec 3<>/dev/tcp/127.0.0.1/${signerPort}; printf %s "$0" >&3; read -r _ status _ <&3; printf %s "$status"`;
      const as = async (uid: number) =>
        (await promisify(execFile)('/bin/bash', ['-c', script, request], { uid, cwd: '/' })).stdout;
      expect(await Promise.all([1_234, 65_534, 0].map(as))).toEqual(['200', '403', '403']);
    },
  );
});

test('a socket closed after its request is not mistaken for root’s', () => {
  const row = (state: string, uid: number, inode: number) =>
    `  1: 0100007F:8000 0100007F:2328 ${state} 0:0 00:0 0 ${uid} 0 ${inode} 1`;
  expect(
    parseOwners([row('01', 7, 99), row('05', 0, 0), row('01', 0, 0)].join('\n'), '0100007F'),
  ).toEqual([['32768>9000', 7]]);
});
