import type { Chains } from '../../../chains/queries/index.ts';
import {
  validatorConfig,
  type MonitoredConfig,
  type NodeConfig,
  type ValidatorConfig,
} from '../../../core/config/config.ts';
import { readUnitBytes } from '../../../cli/commands/cost/minute.ts';
import { toMonitored } from '../../../core/config/monitored.ts';
import { listRequiredFences, type FenceTestRecord } from '../../../core/fleet/fence-test.ts';
import { hashChain, type StoredHealth } from '../../../core/health/stored.ts';
import type { Clock } from '../../../core/safety/time.ts';

/** Items and probes of a healthy validator, at the sizes of a mainnet. */

const listNodes = (length: number): string[] =>
  Array.from({ length }, (_, index) => `i-0a11ce${String(index).padStart(10, '0')}`);

const buildConfig = (id: string, nodes: number): ValidatorConfig =>
  validatorConfig.parse({
    id,
    chain: {
      kind: 'cometbft',
      chainId: 'test-1',
      publicKey: Buffer.alloc(32, 1).toString('base64'),
    },
    holder: 'node0',
    nodes: listNodes(nodes).map((node, index) => ({
      name: `node${index}`,
      id: node,
      principal: `arn:aws:sts::123456789012:assumed-role/baton-node-${node}/${node}`,
      url: 'http://10.0.1.10:26657',
    })),
    vantages: ['one', 'two'].map((name) => ({ name, url: `http://${name}.example.com:26657` })),
    policy: { approvers: ['role/baton-approver'] },
  });

/** The validator that `npm run cost` assumes: two nodes, two vantages, default timing. */
export const buildSampleConfig = (id: string): ValidatorConfig => buildConfig(id, 2);

/** Protected validators, spread evenly over chains that each have their own vantages. */
export const buildSampleFleet = (validators: number, chains = 1): ValidatorConfig[] =>
  Array.from({ length: validators }, (_, index) => {
    const config = buildSampleConfig(`hub-${index}`);
    const chainId = `test-${index % chains}`;
    const vantages = config.vantages.map((one) => ({
      ...one,
      url: `https://${one.name}.${chainId}.example.com`,
    }));
    return { ...config, chain: { ...config.chain, chainId }, vantages };
  });

interface Shape {
  readonly nodes?: number;
  /** The switch of every node. */
  readonly power?: 'ec2' | 'provider';
  readonly probeMs?: number;
  /** Read units by which the configuration is larger, as one with many keys is. */
  readonly extraUnits?: number;
}

const toRented = (node: NodeConfig, index: number): object => {
  const id = `mi-${String(index).padStart(17, '0')}`;
  const power = { kind: 'latitude', server: `sv_${index}`, parameter: 'latitude' };
  return { ...node, id, principal: node.principal.replaceAll(node.id, id), power };
};

export type SampleKind = ValidatorConfig['custody'] | 'monitored';

export const buildVariant = (
  kind: SampleKind,
  { nodes: length = 2, power, probeMs, extraUnits = 0 }: Shape = {},
): MonitoredConfig => {
  const plain = buildConfig(`${kind}-1`, length);
  const config = validatorConfig.parse({
    ...plain,
    nodes: plain.nodes.map((node, index) =>
      power === 'provider' ? toRented(node, index) : { ...node, power: power === 'ec2' },
    ),
    custody: kind === 'gate' ? kind : 'release',
    chain: { ...plain.chain, padding: 'x'.repeat(extraUnits * readUnitBytes) },
    timing: { probeMs },
  });
  return kind === 'monitored' ? toMonitored(config) : config;
};

export const buildSampleReport = (
  { id, custody, nodes: [first] }: ValidatorConfig,
  node: string,
  sequence: number,
): Record<string, unknown> => ({
  validator: id,
  node,
  sequence,
  armedTerm: 7,
  armed: true,
  leaseMs: 15_000,
  signing: custody === 'gate' || node === first?.id,
  floor: 7,
  synced: true,
  height: 23_456_789,
  build: '2026-11-25',
  distress: null,
  diskFreeBytes: 123_456_789_012,
  relinquished: {
    term: 5,
    watermark: { kind: 'consensus', height: 23_000_000, round: 0, step: 3 },
  },
});

export const buildSampleLease = ({
  id,
  nodes: [first, second = first],
}: ValidatorConfig): Record<string, unknown> => ({
  validator: id,
  term: 7,
  holder: first?.id,
  phase: 'HELD',
  claim: `${id}.t6.0a1b2c3d`,
  candidate: first?.id,
  releasedTerm: 7,
  evidence: {
    kind: 'relinquished',
    node: second?.id,
    term: 6,
    how: 'The guard closed the gate.',
    by: 'guard',
    atMs: 1_764_000_000_000,
  },
  watermark: { kind: 'consensus', height: 23_000_000, round: 0, step: 3 },
  sealed: {
    node: first?.id,
    term: 7,
    box: 'A'.repeat(480),
    dataKey: 'A'.repeat(250),
    grantToken: 'A'.repeat(220),
  },
  attempt: `${id}.t6.0a1b2c3d/Settle/6`,
  version: 30,
});

/** The daily test. Without it, the survey would report that maintenance is due. */
export const buildSampleFenceTest = (config: ValidatorConfig, atMs: number): FenceTestRecord => ({
  validator: config.id,
  id: 'a'.repeat(16),
  by: 'schedule',
  atMs,
  results: listRequiredFences(config).map((fence) => ({
    ...fence,
    code: 'works',
    how: 'The fence responded.',
    atMs,
    workedAtMs: atMs,
  })),
});

/** Of a Cosmos validator with an announced upgrade, which adds a condition for days. */
export const buildSampleHealth = (config: MonitoredConfig, nowMs: number): StoredHealth => ({
  savedMs: nowMs,
  chain: hashChain(config),
  record: {
    reading: {
      atMs: nowMs - 41_327,
      nextMs: nowMs + 20_000,
      vantage: config.vantages[0]?.name ?? '',
      height: 23_456_789,
      status: 'active',
      summary: 'missed 12 of 10,000; rank 31 of 180; upgrade v25.1.0 in 2 d 7 h',
      gauges: {
        windowBlocks: 10_000,
        windowMissedBlocks: 12,
        windowAllowedMissedBlocks: 9_500,
        setRank: 31,
        setSeats: 180,
        upgradeHeight: 23_490_000,
        upgradeTimestampSeconds: 1_764_198_731,
      },
      memory: {
        chain: '1763998412345,10000,9500,180,5893,cosmosvalcons,23455012',
        operator: 'cosmosvaloper1clpqr4nrk4khgkxj78fcwwh6dl3uw4epsluffn',
        missed: '23456689:11,23456739:12,23456789:12',
        stakeMs: 1_763_999_583_217,
      },
    },
    checks: {
      penalty: {},
      duties: {},
      status: {},
      seat: {},
      slashing: {},
      network: {},
      upgrade: {},
      governance: { skipped: 'health.governance is off' },
    },
    conditions: [
      {
        type: 'UpgradePlanned',
        severity: 'info',
        message:
          'The upgrade v25.1.0 is planned for height 23,490,000, expected at 2025-11-26 23:12 UTC.',
        action: 'Install the new binary on every node before then.',
        sinceMs: nowMs - 86_412_345,
        dueMs: nowMs - 86_412_345,
        notified: 'info',
      },
    ],
    recent: `${'+'.repeat(41)}x${'+'.repeat(18)}`,
    duties: { vote: { at: 23_456_788, done: 1_234_567, missed: 1_482 } },
  },
});

/** A chain with a block every six seconds, each of which the validator signs. */
export const createSampleChains = (clock: Clock): Chains => {
  const getHead = (): number => 23_456_789 + Math.floor(clock.monotonicMs() / 6_000);
  return {
    probe: async () => {
      const head = getHead();
      const seen = { observation: 'signing', head, lastSigned: head } as const;
      const duties = [{ kind: 'vote', at: head, done: 1, missed: 0 }] as const;
      return { result: { ...seen, sentence: 'signing', duties }, memory: { ...seen, stillMs: 0 } };
    },
    findSignature: async () => ({ signed: true, head: getHead(), whole: true }),
    hasSignedAbove: async () => false,
    getHead: async () => getHead(),
    findAwaitedDuty: async () => null,
    getQuietDelay: async () => null,
  };
};
