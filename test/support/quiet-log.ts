/**
 * A vitest setup file. Powertools writes logs and metrics straight to stdout and stderr. This sends
 * them through `console`, which vitest shows only for a test that fails.
 */

for (const stream of [process.stdout, process.stderr]) {
  stream.write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
    console.log(Buffer.from(chunk).toString().trimEnd());
    const callback = rest.at(-1);
    if (typeof callback === 'function') (callback as () => void)();
    return true;
  };
}
