import { join } from 'node:path';
import { systemClock as clock } from '../../../../../adapters/os/clock.ts';
import { sealKeystore } from '../../../../../chains/ethereum/keys/keystore.ts';
import { interopSecret } from '../../../ethereum/keys.ts';
import { installEthereum } from '../../../ethereum/prysm/install.ts';
import { PrysmNet } from '../../../ethereum/prysm/net.ts';
import { RecordingProxy } from '../../../ethereum/prysm/proxy.ts';
import { derivePublicKeys } from '../../../ethereum/team.ts';
import { beaconUrl, formatUnit, forwardBeacon, unitFile, type Site } from '../site.ts';

/** Real Prysm and geth. Each machine reaches the beacon node through a recorder. */

const program = '/usr/local/bin/validator';
const home = '/home/prysm';
const accounts = `${home}/wallet/direct/accounts`;
const wallet = `--wallet-dir=${home}/wallet --wallet-password-file=${home}/password.txt`;
const password = 'of-a-test-chain';
const signer = 'http://127.0.0.1:7450';
const indices = [0, 1, 2, 3, 4, 5];

const formatPrysmUnit = (flags: string): string =>
  formatUnit(
    'User=prysm',
    `ExecStart=${program} --accept-terms-of-use --chain-config-file=/opt/config.yml \\`,
    `  --datadir=${home}/validator --disable-monitoring \\`,
    `  --enable-beacon-rest-api --beacon-rest-api-provider=${beaconUrl} \\`,
    `  ${flags}`,
  );

const modes = {
  signer: {
    flags: wallet,
    edits: {
      [unitFile]: formatPrysmUnit(
        `--validators-external-signer-url=${signer} --validators-external-signer-public-keys=${signer}/api/v1/eth2/publicKeys`,
      ),
    },
    wrongEdits: [{}],
    guard: { signerPort: 7450 },
  },
  keymanager: {
    flags: `${wallet} --rpc --http-port=7500 --keymanager-token-file=${home}/api/token`,
    edits: {},
    wrongEdits: [],
    guard: {
      keymanager: {
        url: 'http://127.0.0.1:7500',
        tokenFile: `${home}/api/token`,
        keystoreDirs: [accounts],
        restartProves: true,
      },
    },
  },
};

export const createPrysmSite = async (mode: keyof typeof modes): Promise<Site> => {
  const { flags, edits, wrongEdits, guard } = modes[mode];
  const programs = await installEthereum(() => undefined);
  const net = new PrysmNet({
    programs,
    fork: 'electra',
    clock,
    validators: 32,
    firstOwn: indices.length,
    secondsPerSlot: Number(process.env['BATON_SLOT_SECONDS'] ?? 4),
  });
  await net.start();
  const recorders = {
    amber: new RecordingProxy({ name: 'amber', target: net.url }),
    birch: new RecordingProxy({ name: 'birch', target: net.url }),
  };
  const publicKeys = await derivePublicKeys(indices);
  const { genesisValidatorsRoot, slotsPerEpoch } = net;
  return {
    programs: [
      [programs.validator, program],
      [join(net.folder, 'config.yml'), '/opt/config.yml'],
    ],
    settings: { [unitFile]: formatPrysmUnit(flags) },
    edits,
    wrongEdits,
    keyFiles: [`${accounts}/all-accounts.keystore.json`],
    key: indices.map(interopSecret).join('\n'),
    signState: /validator\.db$/,
    scratch: /\.log$/,
    setUp: async (node) => {
      await forwardBeacon(node, await recorders[node.name].start());
      const run = (command: string): Promise<string> =>
        node.must(
          `runuser -u prysm -- ${program} ${command} --accept-terms-of-use ${wallet}`,
          120_000,
        );
      node.write(`${home}/password.txt`, password, 0o600);
      await node.must(`useradd prysm && chown -R prysm: ${home}`);
      await run('wallet create --keymanager-kind=imported');
      if (node.name === 'birch') return;
      for (const [index, publicKey] of publicKeys.entries()) {
        const secret = Buffer.from(interopSecret(index), 'hex');
        const { keystore } = await sealKeystore({ publicKey, secret, password });
        node.write(`/opt/keys/keystore-${index}.json`, keystore);
      }
      await run(
        `accounts import --keys-dir=/opt/keys --account-password-file=${home}/password.txt`,
      );
      await node.must('rm -r /opt/keys');
    },
    getGuardChain: () => ({
      kind: 'ethereum',
      mode,
      publicKeys,
      genesisValidatorsRoot,
      slotsPerEpoch,
      beacon: beaconUrl,
      ...guard,
    }),
    readHead: () => net.nowSlot(),
    listDuties: ({ name }) =>
      recorders[name].published.map(({ kind, validator, slot }) => `${kind}/${validator}/${slot}`),
  };
};
