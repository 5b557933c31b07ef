import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

// Loaded into the guard's process, to tell the benchmark what that process has used.
process.on('message', () => {
  const { user, system } = process.cpuUsage();
  const residentBytes = process.memoryUsage.rss();
  globalThis.gc();
  const { heapUsed } = process.memoryUsage();
  process.send({ cpuMs: (user + system) / 1_000, residentBytes, heapBytes: heapUsed });
});
process.on('disconnect', () => process.exit(1));

// A slow disk blocks whichever thread syncs.
const syncMs = Number(process.env.BENCH_SYNC_MS);
if (syncMs > 0) {
  const { fsync, fsyncSync, fdatasyncSync } = fs;
  const slowDown = (sync) => (fd) => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, syncMs);
    sync(fd);
  };
  fs.fsyncSync = slowDown(fsyncSync);
  fs.fdatasyncSync = slowDown(fdatasyncSync);
  fs.fsync = (fd, done) => setTimeout(() => fsync(fd, done), syncMs);
  syncBuiltinESMExports();
}
