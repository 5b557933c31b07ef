import { rmSync } from 'node:fs';
import { afterAll, beforeAll } from 'vitest';
import { createShell, home, pack } from './installed.ts';
import { testLaptopCommands } from './main-commands.ts';

/** GitHub's workflow runs this file on macOS. */

const user = createShell('laptop');

beforeAll(async () => {
  await user.runOrThrow(`npm install -g '${await pack()}'`);
});
afterAll(() => rmSync(home, { recursive: true, force: true }));

testLaptopCommands(() => user);
