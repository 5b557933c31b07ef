import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';

/** What a power cut does to a folder in memory. */
export const loseContent = (folder: string): void => {
  for (const name of readdirSync(folder)) rmSync(join(folder, name), { recursive: true });
};
