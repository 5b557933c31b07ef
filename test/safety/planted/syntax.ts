import { transformSync } from 'esbuild';
import { parse } from 'yaml';

/** A patched file must still parse, or every test would fail for the wrong reason. */
export const findSyntaxError = (file: string, text: string): string | null => {
  try {
    if (file.endsWith('.ts')) transformSync(text, { loader: 'ts', logLevel: 'silent' });
    else if (file.endsWith('.json')) JSON.parse(text);
    else if (!file.endsWith('.conf')) parse(text);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
};
