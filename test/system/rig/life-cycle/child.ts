import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { RowName } from '../../../support/life-cycle/rows.ts';
import { reportAndExit } from '../isolate.ts';
import { startDeployment } from './deployment.ts';
import { live, liveThroughChange } from './live.ts';

/** One row of the life cycle. `runIsolated` starts it, so its servers and machines end with it. */

const text = { type: 'string', default: '' } as const;
const { values } = parseArgs({
  options: {
    row: text,
    dir: text,
    rootfs: text,
    group: text,
    installation: text,
    change: { type: 'boolean', default: false },
  },
});
process.env['TMPDIR'] = values.dir;

const log = (line: string): void => {
  appendFileSync(join(values.dir, 'story'), `[${process.uptime().toFixed(0)}] ${line}\n`);
};

const main = async (): Promise<string[]> => {
  const deployment = await startDeployment(
    values.row as RowName,
    { ...values, hasThirdNode: values.change },
    log,
  );
  try {
    return await (values.change ? liveThroughChange : live)(deployment);
  } finally {
    for (const machine of [...deployment.machines, ...deployment.spares]) {
      writeFileSync(join(values.dir, `${machine.name}.journal`), await machine.journal());
    }
  }
};

await reportAndExit(values.dir, main());
