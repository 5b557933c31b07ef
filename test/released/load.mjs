import { existsSync } from 'node:fs';

/** Imports the first of these modules that the release has: files move between releases. */
export const load = (...paths) =>
  import(`../../${paths.find((path) => existsSync(path)) ?? paths[0]}`);
