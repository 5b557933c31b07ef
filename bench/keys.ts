import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { stringify } from 'yaml';
import { itemKeys, putItem } from '../adapters/aws/stores/items.ts';
import { createRecords } from '../adapters/aws/stores/records.ts';
import { root } from '../adapters/os/installation.ts';
import { getChain, validatorsFile } from '../chains/registries/chains.ts';
import { estimateWatermark } from '../core/safety/watermark.ts';
import { startAwsServer } from '../local/aws/server.ts';
import { localSts } from '../local/aws/sts-sns.ts';
import { localCredentials, startDynamo } from '../local/dynamo.ts';
import { makeBeaconState, serveBeacon, slotsPerEpoch } from '../test/support/chains/beacon.ts';
import { chainRoot } from '../test/support/chains/ethereum.ts';
import { amber, makeLease, makeReport, robin, yaml } from '../test/support/core.ts';

/** The built `plan`, `apply` and `status` for ten enrolled Ethereum sets, small and large. */

const sets = 10;
const bytesPerSealedKey = 90;
const printUsage = `data:text/javascript,process.on('exit', () => console.error(JSON.stringify(process.resourceUsage())))`;

interface Usage {
  readonly cpuMs: number;
  readonly peakMb: number;
}

const aws = await startAwsServer([localSts()]);
const beacons = await Promise.all([1, 2].map(() => serveBeacon(makeBeaconState())));
const folder = mkdtempSync(join(tmpdir(), 'baton-keys-'));
const file = join(folder, 'validators.yaml');

const buildFile = (keysPerSet: number, maxPerDay: number): object => {
  const validators = Array.from({ length: sets }, (_, set) => {
    const publicKeys = Array.from(
      { length: keysPerSet },
      (__, key) => `0xa${createHash('sha384').update(`${set} ${key}`).digest('hex').slice(1)}`,
    );
    const network = { genesisValidatorsRoot: chainRoot, slotsPerEpoch };
    const entry = yaml({
      id: `pool-${set + 1}`,
      chain: { kind: 'ethereum', mode: 'signer', publicKeys, ...network },
      vantages: beacons.map(({ url }, index) => ({ name: `v${index}`, url })),
      policy: { approvers: ['role/approver'], maxPerDay },
    });
    return (entry as { validators: [object] }).validators[0];
  });
  return { version: 1, validators };
};

/** @returns the table's endpoint. */
const enrol = async (keysPerSet: number): Promise<string> => {
  const { endpoint } = await startDynamo();
  const table = { client: new DynamoDBClient({ ...localCredentials, endpoint }), table: 'baton' };
  const records = createRecords(table);
  for (const config of validatorsFile.parse(buildFile(keysPerSet, 3)).validators) {
    const { id: validator, chain } = config;
    const watermark = estimateWatermark(1, { kind: 'eip3076', slotsPerEpoch });
    const box = 'A'.repeat(keysPerSet * bytesPerSealedKey);
    const publicKey = getChain(config).getPublicKey(chain) ?? undefined;
    await records.writeConfig(config);
    await records.writeFleet([validator]);
    await records.vaults.write(validator, { box, dataKey: 'AAAA', publicKey });
    await putItem(table, itemKeys.lease(validator), makeLease({ validator, watermark }), null);
    for (const { id: node } of config.nodes) {
      await records.writeReport(makeReport({ validator, node, signing: node === amber }));
    }
  }
  return endpoint;
};

const run = async (args: readonly string[], tableEndpoint: string): Promise<Usage> => {
  const { accessKeyId, secretAccessKey } = aws.principal(robin);
  const env = {
    AWS_ENDPOINT_URL: aws.endpoint,
    AWS_ENDPOINT_URL_DYNAMODB: tableEndpoint,
    AWS_REGION: localCredentials.region,
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    AWS_EC2_METADATA_DISABLED: 'true',
    BATON_TABLE: 'baton',
    BATON_KMS_KEY: 'unused',
    BATON_STATE_MACHINE: 'arn:aws:states:us-east-1:123456789012:stateMachine:baton-failover',
  };
  const argv = ['--import', printUsage, join(root, 'cli', 'bin.js'), ...args];
  const { stderr } = await promisify(execFile)(process.execPath, argv, { env });
  const usage = JSON.parse(stderr.trim().split('\n').at(-1) ?? '') as NodeJS.ResourceUsage;
  return { cpuMs: (usage.userCPUTime + usage.systemCPUTime) / 1_000, peakMb: usage.maxRSS / 1_024 };
};

const commands = [['plan', file], ['apply', file, '--yes'], ['status']];

const measure = async (keysPerSet: number): Promise<Usage[]> => {
  const endpoint = await enrol(keysPerSet);
  writeFileSync(file, stringify(buildFile(keysPerSet, 4)));
  const usages: Usage[] = [];
  for (const args of commands) usages.push(await run(args, endpoint));
  return usages;
};

const small = await measure(200);
const large = await measure(1_000);
const results = commands.map(([command], index) => {
  const from = small[index] as Usage;
  const to = large[index] as Usage;
  const compare = (field: keyof Usage): string =>
    `${from[field].toFixed(0)} to ${to[field].toFixed(0)} (${(to[field] / from[field]).toFixed(1)} times)`;
  console.log(
    `${command}, from 2,000 to 10,000 keys: CPU ms ${compare('cpuMs')}, MB ${compare('peakMb')}`,
  );
  return { command, small: from, large: to };
});
console.log(JSON.stringify({ results }));
rmSync(folder, { recursive: true });
// The fake servers are still listening.
process.exit(0);
