import { expect, test } from 'vitest';
import type { Driver } from '../chains/driver.ts';
import { t } from '../test/support/core.ts';
import { withGuard } from '../test/support/guard-bench.ts';

test("a report carries the driver's ceiling of that moment, and only the table acknowledges it", async () => {
  await withGuard(async (bench) => {
    const driver: Driver = bench.driver;
    const ceiling = { term: t(1), source: 40 };
    let stands = true;
    let acknowledged = 0;
    driver.declare = () => ({
      word: stands ? { ceiling } : {},
      acknowledged: () => {
        acknowledged += 1;
      },
    });
    await bench.during(100);
    expect(bench.stored?.ceiling).toEqual(ceiling);

    stands = false;
    acknowledged = 0;
    bench.writable = false;
    driver.health = async () => ({ synced: true, height: 60, distress: null, wantsReport: true });
    await bench.during(1_000);
    expect([bench.stored?.ceiling, acknowledged]).toEqual([ceiling, 0]);

    bench.writable = true;
    await bench.during(500);
    expect([bench.stored?.ceiling, acknowledged]).toEqual([undefined, 1]);
  });
});
