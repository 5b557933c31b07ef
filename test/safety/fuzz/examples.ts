import { yaml } from '../../support/core.ts';
import type { Plain } from './mutate.ts';
import type { Random } from './random.ts';
import { canary } from './target.ts';

/**
 * Generates varied, valid examples of everything that Baton reads. They are plain values that no
 * schema has parsed.
 */

export const validator = 'hub-1';
export const amber = 'i-0a11ce0000000001';
export const birch = 'i-0b0b000000000002';
const sampleText = 'It stopped — größer, 日本 😀.';

export const randomNode = (random: Random): string =>
  random.pick([amber, birch, `i-${random.hex(8)}`, `mi-${random.hex(17)}`]);
export const randomTerm = (random: Random): number =>
  random.pick([1, 2, random.between(1, 1_000_000), Number.MAX_SAFE_INTEGER]);
export const randomExecution = (random: Random): string =>
  random.pick(['enrol', 'one', `hub-1.t${random.between(1, 99)}.by-hand_${random.hex(8)}`]);

export const randomWatermark = (random: Random): Plain =>
  random.once(3)
    ? { kind: 'slot', slot: random.pick([0, random.below(1e9), Number.MAX_SAFE_INTEGER]) }
    : {
        kind: 'consensus',
        height: random.pick([0, random.below(1e9), Number.MAX_SAFE_INTEGER]),
        round: random.pick([0, 1, 2_147_483_647]),
        step: random.between(0, 3),
      };

export const randomEvidence = (random: Random): Plain => ({
  kind: random.pick(['relinquished', 'stopped', 'powered-off', 'lapsed', 'attested']),
  node: randomNode(random),
  term: randomTerm(random),
  by: 'guard',
  atMs: random.below(1e12),
  how: random.once(20) ? 'h'.repeat(1_000) : sampleText,
  ...(random.once(2) ? { watermark: randomWatermark(random) } : {}),
});

export const randomLease = (random: Random): Plain => ({
  validator,
  term: randomTerm(random),
  holder: randomNode(random),
  phase: random.pick(['HELD', 'FENCING', 'FENCED', 'RELEASED']),
  claim: randomExecution(random),
  candidate: randomNode(random),
  releasedTerm: randomTerm(random),
  version: random.between(1, 1e6),
  attempt: `${randomExecution(random)}/TakeTerm/1`,
  ...(random.once(2) ? { evidence: randomEvidence(random) } : {}),
  ...(random.once(2)
    ? {
        sealed: {
          node: randomNode(random),
          term: randomTerm(random),
          box: canary,
          dataKey: canary,
          grantToken: canary,
        },
      }
    : {}),
  ...(random.once(2) ? { watermark: randomWatermark(random) } : {}),
});

export const randomReport = (random: Random): Plain => ({
  validator,
  node: amber,
  sequence: random.below(1e6),
  armed: random.once(2),
  leaseMs: random.between(1, 600_000),
  signing: random.once(2),
  floor: random.below(100),
  synced: random.once(2),
  height: random.once(4) ? null : random.below(1e9),
  build: 'b1',
  distress: random.once(2) ? null : sampleText,
  diskFreeBytes: random.once(4) ? null : random.pick([0, 5_000_000_000, 0.5]),
  ...(random.once(2) ? { writer: random.hex(32), after: random.below(1e6) } : {}),
  ...(random.once(4) ? { rival: random.hex(32) } : {}),
  ...(random.once(2) ? { armedTerm: randomTerm(random) } : {}),
  ...(random.once(2)
    ? {
        relinquished: {
          term: randomTerm(random),
          watermark: random.once(3) ? null : randomWatermark(random),
        },
      }
    : {}),
});

export const randomApproval = (random: Random): Plain => ({
  id: random.hex(32),
  purpose: random.pick(['approval', 'attestation']),
  validator,
  execution: randomExecution(random),
  planHash: random.hex(64),
  requester: 'arn:aws:sts::123456789012:assumed-role/requester/robin',
  approvers: ['role/approver', 'user/x'].slice(random.below(3)),
  quorum: random.between(1, 10),
  state: random.pick(['pending', 'approved', 'denied', 'expired']),
  decisions: Array.from({ length: random.below(3) }, () => ({
    by: 'arn:aws:sts::123456789012:assumed-role/approver/alex',
    answer: random.pick(['approve', 'deny']),
    atMs: random.below(1e12),
    ...(random.once(2) ? { statement: sampleText } : {}),
  })),
  expiresAtMs: random.below(1e13),
  sentence: sampleText,
  token: canary,
  version: random.between(1, 99),
  ...(random.once(2) ? { term: randomTerm(random), node: randomNode(random) } : {}),
  ...(random.once(2) ? { createdAtMs: random.below(1e13) } : {}),
});

const arn = (id: string): string => `arn:aws:sts::123456789012:assumed-role/node/${id}`;

/** One validator of validators.yaml. */
export const randomConfig = (random: Random): Plain => {
  const [plain] = (yaml() as { validators: Plain[] }).validators as [Plain];
  if (random.once(3)) {
    plain['chain'] = {
      kind: 'systemd',
      progressPath: '/p',
      progressPointer: '/a~1b/0',
      headPath: '/h',
      headPointer: '/height',
    };
  }
  if (random.once(3)) {
    plain['nodes'] = [
      ...(plain['nodes'] as Plain[]),
      { name: 'cedar', id: 'mi-0ceda00000000003', principal: arn('c') },
    ];
  }
  if (random.once(3)) {
    plain['timing'] = {
      leaseMs: random.between(10_001, 600_000),
      drift: random.pick([0, 0.01, 0.2]),
    };
  }
  if (random.once(3)) {
    plain['policy'] = {
      mode: random.pick(['watch', 'approve', 'auto']),
      approvers: ['role/approver', 'user/x'],
      quorum: random.between(1, 2),
      evidence: random.pick([['relinquished'], ['attested', 'stopped']]),
      assumptions: { attested: 'A person looked at the machine itself.' },
      verdict: { failing: 2, window: random.between(2, 20) },
    };
    const drill = { everyDays: random.between(1, 365), window: { from: '22:00', to: '02:30' } };
    if ((plain['policy'] as Plain)['mode'] !== 'watch' && random.once(2)) {
      plain['policy'] = { ...(plain['policy'] as Plain), drill };
    }
  }
  return plain;
};

/** Two validators may not share a key on one chain. */
const onAnotherChain = (chain: Plain): Plain =>
  'chainId' in chain ? { ...chain, chainId: 'zone' } : chain;

export const randomFile = (random: Random): Plain => ({
  version: 1,
  validators: Array.from({ length: random.once(6) ? 2 : 1 }, (_, index) => {
    const plain = randomConfig(random);
    return index === 0
      ? { ...plain, id: validator }
      : { ...plain, id: 'hub-2', chain: onAnotherChain(plain['chain'] as Plain) };
  }),
});

export const randomPlan = (random: Random): Plain => ({
  validator,
  kind: random.pick(['failover', 'switchover']),
  execution: randomExecution(random),
  cause: {
    kind: random.pick(['verdict', 'distress', 'operator', 'alarm', 'drill']),
    by: 'watch',
    reason: sampleText,
  },
  term: randomTerm(random),
  phase: random.pick(['HELD', 'FENCING', 'FENCED', 'RELEASED']),
  holder: randomNode(random),
  candidate: randomNode(random),
  accepts: ['relinquished', 'stopped'],
  approval: { required: random.once(2), quorum: 1, approvers: ['role/approver'] },
  config: random.hex(64),
});

// URL parsers strip some white space, so a URL may differ by that.
const trimmed = (key: string, found: unknown, given: unknown): boolean =>
  (key === 'url' || key === 'rpc') &&
  typeof given === 'string' &&
  typeof found === 'string' &&
  new URL(given).href === new URL(found).href;

/**
 * True if `found` contains everything in `given`. Defaults may be added, but nothing may change.
 */
export const preserves = (found: unknown, given: unknown): boolean => {
  if (given === null || typeof given !== 'object') {
    return Object.is(found, given) || found === given;
  }
  if (Array.isArray(given)) {
    return (
      Array.isArray(found) &&
      found.length === given.length &&
      given.every((item, index) => preserves(found[index], item))
    );
  }
  if (found === null || typeof found !== 'object') return false;
  return Object.keys(given).every((key) => {
    const value = (given as Plain)[key];
    return (
      value === undefined ||
      (Object.hasOwn(found, key) &&
        (preserves((found as Plain)[key], value) || trimmed(key, (found as Plain)[key], value)))
    );
  });
};
