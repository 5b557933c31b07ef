import { parseArgs } from 'node:util';
import { runDay } from './day.ts';
import { networks } from './networks.ts';

/** `npm run sim:watch`: a simulated day of each chain. Exits with 1 for any wrong or missing alert. */

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: Object.keys(networks).join(',') },
    hours: { type: 'string', default: '24' },
    seed: { type: 'string', default: '1' },
    verbose: { type: 'boolean', default: false },
  },
});
const lengthMs = Number(values.hours) * 3_600_000;
const print = (line: string): boolean => process.stdout.write(`${line}\n`);

for (const name of values.only.split(',')) {
  const create = networks[name];
  if (!create || !(lengthMs > 0)) {
    throw new Error(
      `expected --hours above 0, and --only from ${Object.keys(networks).join(', ')}`,
    );
  }
  const { found, missed, falseAlerts, repeated, unresolved, alerts, ...totals } = await runDay(
    create(),
    { lengthMs, seed: Number(values.seed) },
  );
  const errors = Object.entries({ missed, falseAlerts, repeated, unresolved });
  if (values.verbose) {
    for (const { atMs, notice } of alerts)
      print(`${atMs / 1_000} s ${notice.severity}: ${notice.message}`);
    for (const line of found) print(`found: ${line}`);
  }
  for (const [kind, lines] of errors) for (const line of lines) print(`${kind}: ${line}`);
  const counts = Object.fromEntries(errors.map(([kind, lines]) => [kind, lines.length]));
  print(JSON.stringify({ network: name, found: found.length, ...counts, ...totals }));
  if (errors.some(([, lines]) => lines.length > 0)) process.exitCode = 1;
}
