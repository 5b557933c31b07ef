import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { timing } from '../../../core/safety/timing.ts';
import {
  folder,
  keyFile,
  makeBlockRequest,
  makeVoteRequest,
  publicKeys,
  startingWatermark,
  useEthereumFolder,
} from '../../../test/support/chains/ethereum.ts';
import { TestClient, token } from '../../../test/support/chains/keymanager.ts';
import { atEpoch, signerNode, writeExport } from '../../../test/support/chains/transfer.ts';
import { StateFile } from '../../shared/signer/watermark-file.ts';
import { getCarriedFile } from './carried-state.ts';
import { node } from '../config.ts';
import { KeymanagerDriver } from './driver-keymanager.ts';
import { toHistory } from '../protocol/eip3076.ts';
import { loadBls } from '../keys/bls.ts';
import { SignerHost } from './signer/host.ts';
import { patientClock } from '../../../test/support/patient-clock.ts';

useEthereumFolder();

const [first] = publicKeys;
const future = atEpoch(9);
let state: StateFile;
beforeEach(() => {
  state = new StateFile(join(folder, 'watermark.json'));
});

const loadSigner = async (): Promise<SignerHost['signer']> => {
  const chain = node.parse(signerNode);
  const { signer } = new SignerHost({
    chain,
    stateDir: folder,
    state,
    clock: patientClock,
    isOpen: () => true,
  });
  signer.load(keyFile(), startingWatermark, await loadBls());
  onTestFinished(() => signer.unload());
  return signer;
};

test.each([
  ['a new signer', false],
  ['a signer with a history from an earlier lease', true],
])('%s starts above the carried state, and passes it on', async (_, hasHistory) => {
  if (hasHistory) (await loadSigner()).sign(first, makeVoteRequest(2, 3));
  writeExport(getCarriedFile(folder), future);
  const signer = await loadSigner();
  expect([signer.watermark(), state.load()?.watermark]).toEqual([future, future]);
  const requests = [
    makeVoteRequest(8, 9),
    makeVoteRequest(7, 10),
    makeBlockRequest(72),
    makeVoteRequest(8, 10),
  ];
  expect(requests.map((body) => signer.sign(first, body).ok)).toEqual([false, false, false, true]);
});

test('a signer loads no key beside a damaged state', async () => {
  writeFileSync(getCarriedFile(folder), '{');
  await expect(loadSigner()).rejects.toMatchObject({ code: 'GuardRefused' });
});

test('mode keymanager imports the carried state, and passes it on', async () => {
  const client = new TestClient(folder);
  await client.listen();
  onTestFinished(() => client.close());
  const tokenFile = join(folder, 'token');
  writeFileSync(tokenFile, token);
  writeExport(getCarriedFile(folder), future);
  const keymanager = {
    url: client.url,
    tokenFile,
    restartProves: false,
    keystoreDirs: [client.keystoreDir],
  };
  const driver = new KeymanagerDriver({
    config: {
      chain: node.parse({ ...signerNode, mode: 'keymanager', keymanager }),
      unit: 'client.service',
      paths: { keyDir: join(folder, 'run'), stateDir: folder },
      timing: timing.parse({ stopMs: 7_000, leaseMs: 20_000 }),
    },
    state,
    clock: patientClock,
    systemctl: client.unit,
  });
  // A new guard demotes first, which removes watermark.json.
  await driver.demote();
  driver.prepare(startingWatermark);
  await driver.activate({ key: keyFile(), floor: startingWatermark }, new AbortController().signal);
  expect(client.histories.get(first)).toEqual(toHistory(future));
  await driver.demote();
  expect(await driver.watermark()).toEqual(future);
});
