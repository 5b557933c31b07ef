import { exitCodes } from '../../cli/io/exit-codes.ts';
import { rentServers, toRentedConfig } from '../../test/safety/sim/rented.ts';
import { approveAfterMs } from '../../test/safety/sim/unattended.ts';
import type { World } from '../../test/safety/sim/world.ts';
import type { ProviderKind } from '../../test/support/power/providers.ts';
import { writeSection } from '../page.ts';
import { measure, type Hosting } from './measure.ts';
import { formatSeconds, toTable, type Measurement } from './report.ts';
import type { UptimeEvent } from './stage.ts';

/** `--rented`: the events in which the kind of power switch can matter, in mode `auto`. */

export const rentedEvents =
  'holder/lost,holder/reset-30s,holder/reset-180s,holder/freeze-60s,holder/guard-broken,holder/daemon-broken';

/** The operator takes as long as an approver, and acts only if the fence still lacks its proof. */
const attestLater = (world: World): void => {
  const { operators, scheduler } = world;
  const decide = operators.onPendingRequest.bind(operators);
  operators.onPendingRequest = (request) => {
    if (request.purpose !== 'attestation') return decide(request);
    scheduler.after(approveAfterMs, 'person', () => {
      const { phase, term } = world.lease();
      if (phase === 'FENCING' && term === request.term) decide(request);
    });
  };
};

const rent = (kind: ProviderKind | null): Hosting => ({
  attests: true,
  configure: (config) => toRentedConfig(config, kind),
  prepare: (world) => {
    attestLater(world);
    if (kind !== null) rentServers(world, kind);
  },
});

const columns: Readonly<Record<string, Hosting | undefined>> = {
  'No Baton': undefined,
  'No switch': rent(null),
  'Latitude.sh': rent('latitude'),
  'Hetzner Robot': rent('hetzner-robot'),
  OVH: rent('ovh'),
};

export const measureRented = async (
  events: readonly UptimeEvent[],
  options: { seed: number; runs: number; log: boolean; write: boolean; caption: string },
): Promise<number> => {
  const all: Measurement[] = [];
  const measureCell = async (event: UptimeEvent, hosting: Hosting | undefined): Promise<string> => {
    const runs: Measurement[] = [];
    for (let { seed } = options; seed < options.seed + options.runs; seed += 1) {
      const { measurement, log } = await measure(event, hosting ? 'auto' : 'plain', seed, hosting);
      if (options.log) console.log(`== ${event.id}, seed ${seed}\n${log.join('\n')}`);
      runs.push(measurement);
    }
    if (hosting) all.push(...runs);
    return formatSeconds(runs);
  };
  const rows: string[][] = [];
  for (const event of events) {
    const cells = [event.title];
    for (const hosting of Object.values(columns)) cells.push(await measureCell(event, hosting));
    rows.push(cells);
  }
  const table = toTable(['Seconds without a signature', ...Object.keys(columns)], rows);
  const violations = all.flatMap((run) => run.violations);
  const notRecovered = all.filter(({ recovered }) => !recovered).length;
  console.log(`${table}\n${JSON.stringify({ runs: all.length, notRecovered, violations })}`);
  if (violations.length > 0 || all.some((run) => run.doubleSignatures > 0))
    return exitCodes.signedTwice;
  if (notRecovered > 0) return exitCodes.unexpected;
  if (options.write) writeSection('uptime-rented', `${table}\n\n*${options.caption}*`);
  return exitCodes.done;
};
