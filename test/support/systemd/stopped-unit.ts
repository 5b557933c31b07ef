import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Properties } from '../../../local/systemd/host.ts';
import { showProperties } from '../../../local/systemd/properties.ts';
import { MemoryHost } from './memory-host.ts';

/** Writes a `systemctl` that always shows a stopped unit with these changes, whatever it is told. */
export const writeStoppedSystemctl = (folder: string, changes: Properties = {}): void => {
  const unit = 'client.service';
  const host = new MemoryHost(() => {
    throw new Error('nothing starts here');
  });
  host.define(unit, '[Service]\nExecStart=/bin/sleep 60');
  host.overrides.set(unit, { TasksCurrent: 0, ...changes });
  const shown = showProperties(host.systemd, unit).join('\n');
  writeFileSync(join(folder, 'systemctl'), `#!/bin/sh\necho '${shown}'\n`, { mode: 0o755 });
};
