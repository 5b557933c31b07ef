import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';

/** Each file under functions/ that exports a handler, by the name of its function. */
export const handlerFiles = (): Map<string, string> => {
  const files = globSync(join(import.meta.dirname, '..', '..', '..', 'functions', '**', '*.ts'));
  const handlers = files.filter((file) =>
    /^export const handler\b/m.test(readFileSync(file, 'utf8')),
  );
  return new Map(handlers.map((file) => [basename(file, '.ts'), file]));
};

export const functionNames = (): string[] => [...handlerFiles().keys()];
