import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { RowName } from '../../../support/life-cycle/rows.ts';
import { reportAndExit } from '../isolate.ts';
import { startDeployment } from './deployment.ts';
import { live } from './live.ts';

/** One row of the life cycle. `runIsolated` starts it, so its servers and machines end with it. */

const text = { type: 'string', default: '' } as const;
const { values } = parseArgs({
  options: { row: text, dir: text, rootfs: text, group: text, installation: text },
});
process.env['TMPDIR'] = values.dir;

const log = (line: string): void => {
  appendFileSync(join(values.dir, 'story'), `[${process.uptime().toFixed(0)}] ${line}\n`);
};

const main = async (): Promise<string[]> => {
  const deployment = await startDeployment(values.row as RowName, values, log);
  try {
    return await live(deployment, log);
  } finally {
    for (const machine of deployment.machines) {
      writeFileSync(join(values.dir, `${machine.name}.journal`), await machine.journal());
    }
  }
};

await reportAndExit(values.dir, main());
