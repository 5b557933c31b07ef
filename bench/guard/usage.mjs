// Loaded into the guard's process, to tell the benchmark what that process has used.
process.on('message', () => {
  const { user, system } = process.cpuUsage();
  const residentBytes = process.memoryUsage.rss();
  globalThis.gc();
  const { heapUsed } = process.memoryUsage();
  process.send({ cpuMs: (user + system) / 1_000, residentBytes, heapBytes: heapUsed });
});
process.on('disconnect', () => process.exit(1));
