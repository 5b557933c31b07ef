import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { root } from '../../../adapters/os/installation.ts';
import { launch } from '../../system/browser/chromium.ts';
import { renderDiagrams } from './diagrams.ts';
import { photographIncident } from './incident.ts';
import { photographWatch } from './terminal.ts';

/**
 * `npm run pictures` writes the manual's diagrams and screenshots to docs/img. The screenshots need
 * Chromium and take three minutes; `--diagrams` leaves them out.
 */

const { values } = parseArgs({
  options: {
    diagrams: { type: 'boolean', default: false },
    out: { type: 'string', default: join(root, 'docs', 'img') },
  },
});

mkdirSync(values.out, { recursive: true });

const save = (pictures: Readonly<Record<string, string | Buffer>>): void => {
  for (const [name, content] of Object.entries(pictures)) {
    writeFileSync(join(values.out, name), content);
    console.log(`wrote ${name}`);
  }
};

save(await renderDiagrams());
if (!values.diagrams) {
  const browser = await launch();
  try {
    save(await photographIncident(browser));
    save({ 'terminal-watch.png': await photographWatch(browser) });
  } finally {
    await browser.close();
  }
}
