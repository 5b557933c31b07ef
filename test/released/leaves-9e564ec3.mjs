import { join } from 'node:path';
import { load } from './load.mjs';

/** The part of leaves.mjs for what 9e564ec3 began to store. */

const { toFeeRecipients } = await load('chains/ethereum/node/fee-recipients.ts');
const { vector } = await load('test/support/keystore.ts');

const recipient = `0x${'a'.repeat(40)}`;
const byKey = new Map([[vector.publicKey, recipient]]);

/** A guard's facts, an unused box, what a stop loses, a sent alert and a turn on the topic. */
export const storeItems = async ({ world, custodian }) => {
  const { TopicPace } = await load('adapters/aws/messaging/pace.ts');
  const { listBatches } = await load('adapters/aws/stores/vault-batches.ts');
  const { splitVault } = await load(
    'cli/operations/admission/unused-keys.ts',
    'cli/operations/seal/split-vault.ts',
  );
  const { records, clock, table } = custodian;
  const node = world.birch.id;
  await records.writeFacts(
    { validator: 'pool', node, build: 'sample' },
    {
      stopObstacle: { cause: 'its unit starts a container', fix: 'Name the container.' },
      dutyRequests: 'seen',
      kmsRoute: { state: 'failed', cause: 'timeout' },
      ownSigner: 'it has a key of its own',
      feeRecipients: toFeeRecipients({ byKey }),
      refusedRegistration: 'another fee recipient',
    },
  );
  const vault = await records.readVault('pool');
  await records.unusedBoxes.add('pool', splitVault(vault, listBatches(vault)).slice(0, 1));
  await records.machines.writeStopLoss(node, {
    instanceType: 'i4i.xlarge',
    disks: 'erased',
    losesAddress: true,
  });
  const after = {
    severity: 'critical',
    over: false,
    stage: 1,
    news: ['Jailed'],
    sentMs: clock.epochMs(),
    claimedMs: null,
    validators: ['pool'],
    version: 1,
  };
  await records.sentAlerts.write({ key: 'pool', vantage: 'east' }, { before: undefined, after });
  await new TopicPace(table, clock).awaitTurn({ kind: 'waiting' });
};

/** What a prepared Teku pays with its own keys. */
const storeRecipients = async (stateDir) => {
  const { observeRecipients } = await load('chains/ethereum/node/kept-recipients.ts');
  const { makeLaunch, makeInvocation } = await load('test/support/guard/launch.ts');
  const chain = {
    kind: 'ethereum',
    mode: 'signer',
    signerPort: 7_450,
    beacon: 'http://127.0.0.1:1',
    genesisValidatorsRoot: `0x${'0'.repeat(64)}`,
    publicKeys: [vector.publicKey],
  };
  const command = `teku validator-client --data-path=/var/lib/teku --validators-proposer-default-fee-recipient=${recipient}`;
  const launch = makeLaunch({ next: [makeInvocation(command)] });
  await observeRecipients({ config: { chain, paths: { stateDir } }, launch }, 'own');
};

/** Adds to the guards' folders that leaves.mjs has made in `dir`. */
export const storeFiles = async ({ dir, clock }) => {
  const { recordVoter } = await load('chains/solana/node/last-voter.ts');
  const { recordStartedSettings } = await load('guard/hand-over/started-setting.ts');
  const { recordLink } = await load('guard/state/start-files.ts');
  await storeRecipients(join(dir, 'ethereum'));
  recordVoter(join(dir, 'solana'), 'Vote111111111111111111111111111111111111111');
  const stateDir = join(dir, 'cometbft');
  recordLink(stateDir, {
    publicKey: 'a2V5',
    configFile: '/var/lib/hub/config/config.toml',
    keyFile: '/var/lib/hub/config/priv_validator_key.json',
  });
  // The second run starts with a wrong setting, which is recorded once the client has settled.
  let nowMs = 0;
  const record = recordStartedSettings({
    config: { paths: { stateDir } },
    clock: { ...clock, monotonicMs: () => (nowMs += 60_000) },
  });
  for (const runId of ['first', 'second']) {
    record({
      context: { launch: { running: [{}], runId } },
      layout: { obstacles: [{ cause: 'priv_validator_laddr is empty' }] },
    });
  }
};
