import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import { MemberStore } from '../../adapters/aws/stores/members.ts';
import type { Health } from '../../chains/interface/node/driver.ts';
import type { MemberDriver, MemberKey } from '../../chains/interface/node/member-driver.ts';
import { kmsKeyArn } from '../../core/config/kms-key.ts';
import { BatonError } from '../../core/errors.ts';
import { formatDistress, type Distress } from '../../core/guard/distress.ts';
import { member, type Member } from '../../core/guard/member.ts';
import { durationMs } from '../../core/safety/time.ts';
import { timing } from '../../core/safety/timing.ts';
import { accessItem } from '../../test/support/aws/access-item.ts';
import { MemoryTable } from '../../test/support/memory-table.ts';
import { amber, t, v } from '../../test/support/core.ts';
import { VirtualClock } from '../../test/support/virtual-clock.ts';
import { runDuring } from '../../test/support/guard/guard-harness.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { MemberGuard } from './member-guard.ts';
import type { GateState } from '../companions/supervisor.ts';
import type { GuardStatus } from '../reporting/metrics.ts';
import type { ReportFields } from '../reporting/reporter.ts';
import type { Loop } from '../machine/watchdog.ts';

/** The active-active guard on a virtual clock. */

class TestDriver implements MemberDriver {
  open = false;
  failActivate = false;
  stalled = false;
  distress: Distress | null = null;
  readonly log: string[] = [];
  run(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      signal.addEventListener('abort', () => {
        resolve();
      });
    });
  }
  async activate(key: MemberKey): Promise<void> {
    if (this.failActivate) throw new Error('StateBroken: the watermark cannot be read');
    this.log.push(`activate ${Buffer.isBuffer(key) ? key.toString('hex') : 'a key elsewhere'}`);
    this.open = true;
    this.stalled = false;
  }
  closeGate(): void {
    this.open = false;
  }
  async demote(): Promise<void> {
    this.open = false;
    this.log.push('demote');
  }
  async health(active: boolean): Promise<Health> {
    return {
      synced: true,
      height: active ? 61 : 60,
      distress: this.distress,
      stalled: this.stalled,
    };
  }
}

const buildMember = (version = 1, hasKey = true): Member => ({
  validator: v,
  node: amber,
  version,
  sealed: hasKey
    ? { node: amber, term: t(1), box: 'Ym94', dataKey: 'a2V5', grantToken: 'g' }
    : null,
  by: 'custodian',
  atMs: 1,
});

interface Harness {
  readonly driver: TestDriver;
  member: Member | undefined;
  reachable: boolean;
  refusal?: BatonError | undefined;
  opens: number;
  failOpen: boolean;
  openMs: number;
  readonly keys: Buffer[];
  readonly reports: Partial<ReportFields>[];
  readonly reporter: { health: Health; distress: Distress | null };
  readonly logs: string[];
  readonly loops: Set<Loop>;
  maySign: () => boolean;
  getStatus: () => GuardStatus;
  getGate: () => GateState;
  during: (ms: number) => Promise<void>;
}

const withGuard = async (act: (harness: Harness) => Promise<void>): Promise<Harness> => {
  const clock = new VirtualClock();
  const driver = new TestDriver();
  const reports: Partial<ReportFields>[] = [];
  const reporter = {
    health: { synced: false, height: null, distress: null } as Health,
    distress: null as Distress | null,
    start: async () => undefined,
    write: async (fields: Partial<ReportFields>) => {
      if (!harness.reachable) throw new Error('no table');
      reports.push(fields);
    },
  };
  const table = new MemoryTable();
  const item = accessItem(table, itemKeys.member(v, amber), member);
  item.set(buildMember());
  const members = new MemberStore(
    table.connect((_, deliver) => {
      if (!harness.reachable) throw new Error('no table');
      return deliver();
    }),
  );
  const harness: Harness = {
    driver,
    get member() {
      return item.get();
    },
    set member(value) {
      item.set(value);
    },
    reachable: true,
    opens: 0,
    failOpen: false,
    openMs: 0,
    keys: [],
    reports,
    reporter,
    logs: [],
    loops: new Set(),
    maySign: () => false,
    getStatus: () => guard.status,
    getGate: () => guard.gateState,
    during: (ms) => clock.sleep(durationMs(ms)),
  };
  const guard: MemberGuard = new MemberGuard({
    config: { validator: v, node: amber, timing: timing.parse({}) },
    clock,
    reporter,
    readMember: async () => {
      const found = await members.read(v, amber);
      if (harness.refusal) throw harness.refusal;
      return found;
    },
    openKey: async ({ sealed }) => {
      harness.opens += 1;
      if (harness.openMs > 0) await clock.sleep(durationMs(harness.openMs));
      if (harness.failOpen) throw new Error('KeyServiceFailed: KMS did not open the sealed key');
      if (sealed === null) return { sign: async () => Buffer.alloc(64) };
      const key = Buffer.alloc(2, harness.opens);
      harness.keys.push(key);
      return key;
    },
    driver: (maySign) => {
      harness.maySign = maySign;
      return driver;
    },
    log: (message) => harness.logs.push(message),
    onCycle: (loop) => harness.loops.add(loop),
    onReady: () => driver.log.push('ready'),
  });
  await runDuring(clock, guard, () => act(harness));
  return harness;
};
const signs = ({ driver, maySign }: Harness): boolean => driver.open && maySign();

describe('a member', () => {
  test('gets its key after a verified demotion, signs, reports it, and wipes its copy of the key', async () => {
    const ended = await withGuard(async (harness) => {
      await harness.during(3_000);
      expect(signs(harness)).toBe(true);
      expect(harness.driver.log).toEqual(['demote', 'ready', 'activate 0101']);
      expect(harness.opens).toBe(1);
      expect(harness.keys[0]?.toString('hex')).toBe('0000');
      expect(harness.reports.at(-1)).toEqual({ floor: 0, signing: true });
      expect(harness.reporter.health.height).toBe(61);
      expect([...harness.loops].sort()).toEqual(['gate', 'read', 'report']);
    });
    expect(signs(ended)).toBe(false);
    expect(ended.driver.log.at(-1)).toBe('demote');
  });
  test('shows that it may sign only with its key, its membership and a table that responds', async () => {
    const ended = await withGuard(async (harness) => {
      const seen = [harness.getStatus().maySign];
      for (const change of [
        {},
        { reachable: false },
        { reachable: true },
        { member: undefined },
        { member: buildMember(2) },
      ]) {
        Object.assign(harness, change);
        await harness.during(10_000);
        seen.push(harness.getStatus().maySign);
      }
      expect(seen).toEqual([false, true, false, true, false, true]);
    });
    expect(ended.getStatus()).toMatchObject({ maySign: false, term: null });
  });
  test('keeps its key while the table does not respond, because the arbiter decides', async () => {
    await withGuard(async (harness) => {
      await harness.during(1_000);
      harness.reachable = false;
      await harness.during(600_000);
      expect(signs(harness)).toBe(true);
      expect(harness.logs.at(-1)).toEqual(wording('LeaseUnreachable'));
    });
  });
  test('whose membership is void drops its key, and reports why until it is valid again', async () => {
    await withGuard(async (harness) => {
      await harness.during(1_500);
      harness.refusal = new BatonError('TableReplaced', 'it is void.', { fix: 'baton gate add' });
      await harness.during(4_000);
      expect(signs(harness)).toBe(false);
      expect(harness.driver.log.at(-1)).toBe('demote');
      expect(formatDistress(harness.reporter.distress)).toEqual(
        wording('TableReplaced', 'it is void.', 'baton gate add'),
      );
      harness.refusal = undefined;
      await harness.during(4_000);
      expect(signs(harness)).toBe(true);
      expect(harness.reporter.distress).toBe(null);
    });
  });
  test.each<[string, (harness: Harness) => void]>([
    ['removed', (harness) => (harness.member = buildMember(2, false))],
    ['deleted', (harness) => (harness.member = undefined)],
  ])('that is %s closes at the next read and drops its key', async (_, change) => {
    await withGuard(async (harness) => {
      await harness.during(1_500);
      change(harness);
      await harness.during(2_000);
      expect(signs(harness)).toBe(false);
      expect(harness.maySign()).toBe(false);
      expect(harness.driver.log).toEqual(['demote', 'ready', 'activate 0101', 'demote']);
      await harness.during(2_500);
      expect(harness.reports.at(-1)).toEqual({ floor: 0, signing: false });
      expect(harness.opens).toBe(1);
    });
  });
  test('that has changed drops the old key and opens the new one', async () => {
    await withGuard(async (harness) => {
      await harness.during(1_500);
      harness.member = buildMember(2);
      await harness.during(5_000);
      expect(signs(harness)).toBe(true);
      expect(harness.driver.log).toEqual([
        'demote',
        'ready',
        'activate 0101',
        'demote',
        'activate 0202',
      ]);
    });
  });
  test('with a key in KMS signs in KMS, and drops its handle when it is removed', async () => {
    await withGuard(async (harness) => {
      harness.member = {
        ...buildMember(1, false),
        kmsKey: kmsKeyArn.parse(
          'arn:aws:kms:eu-central-1:123456789012:key/0a1b2c3d-0000-4000-8000-0123456789ab',
        ),
      };
      await harness.during(1_500);
      expect(signs(harness)).toBe(true);
      harness.member = buildMember(2, false);
      await harness.during(3_100);
      expect(signs(harness)).toBe(false);
      expect(harness.driver.log).toEqual(['demote', 'ready', 'activate a key elsewhere', 'demote']);
    });
  });
  test('that is removed while its key is being opened never signs with it', async () => {
    await withGuard(async (harness) => {
      harness.openMs = 3_000;
      await harness.during(1_500);
      harness.member = buildMember(2, false);
      await harness.during(10_000);
      expect(harness.driver.log).toEqual(['demote', 'ready']);
      expect(harness.keys[0]?.toString('hex')).toBe('0000');
      expect(signs(harness)).toBe(false);
    });
  });
  test('whose key does not open reports why, and tries again', async () => {
    await withGuard(async (harness) => {
      harness.failOpen = true;
      await harness.during(3_000);
      expect(formatDistress(harness.reporter.distress)).toBe(
        'KeyServiceFailed: KMS did not open the sealed key',
      );
      expect(signs(harness)).toBe(false);
      harness.failOpen = false;
      await harness.during(2_000);
      expect(signs(harness)).toBe(true);
      expect(harness.reporter.distress).toBe(null);
    });
  });
  test('whose signer rejects the key drops it, and verifies that', async () => {
    await withGuard(async (harness) => {
      harness.driver.failActivate = true;
      await harness.during(500);
      expect(harness.driver.log).toEqual(['demote', 'ready', 'demote']);
      expect(harness.keys[0]?.toString('hex')).toBe('0000');
      expect(formatDistress(harness.reporter.distress)).toBe(
        'StateBroken: the watermark cannot be read',
      );
    });
  });
  test('whose signer stalled is opened again', async () => {
    await withGuard(async (harness) => {
      await harness.during(1_500);
      harness.driver.stalled = true;
      await harness.during(3_000);
      expect(harness.opens).toBe(2);
      expect(signs(harness)).toBe(true);
    });
  });
  test('in distress reports it immediately', async () => {
    await withGuard(async (harness) => {
      await harness.during(2_600);
      const before = harness.reports.length;
      harness.driver.distress = { code: 'ArbiterSilent', message: 'x' };
      await harness.during(600);
      expect(harness.reports.length).toBe(before + 1);
      expect(formatDistress(harness.reporter.health.distress)).toBe('ArbiterSilent: x');
    });
  });
});

test('a node that is not a member opens no key', async () => {
  await withGuard(async (harness) => {
    harness.member = undefined;
    await harness.during(5_000);
    expect(harness.opens).toBe(0);
    expect(harness.logs).toEqual([wording()]);
    harness.member = buildMember();
    await harness.during(2_000);
    expect(signs(harness)).toBe(true);
  });
});

test("a member's companions run while it has the key, also when a read fails", async () => {
  await withGuard(async (harness) => {
    expect(harness.getGate()).toBe('pending');
    await harness.during(5_000);
    harness.reachable = false;
    await harness.during(5_000);
    expect([harness.getGate(), harness.getStatus().maySign]).toEqual(['open', false]);
    Object.assign(harness, { reachable: true, member: undefined });
    await harness.during(5_000);
    expect(harness.getGate()).toBe('closed');
  });
});
