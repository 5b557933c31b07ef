// Preloaded into a hand-over or hand-back, which it kills as a lost SSH session would.
// KILL_AT is the number of the last step to finish, or `stop` for while systemd stops the client.
import { ChildProcess } from 'node:child_process';

const point = process.env.KILL_AT;
delete process.env.NODE_OPTIONS;
const kill = () => process.kill(process.pid, 'SIGKILL');

const { write } = process.stdout;
process.stdout.write = function (text, ...rest) {
  const step = Number(/^Step (\d+) of/.exec(text)?.[1]);
  if (step > Number(point) || /^Handed (over|back)/.test(text)) kill();
  return write.call(this, text, ...rest);
};

const { spawn } = ChildProcess.prototype;
ChildProcess.prototype.spawn = function (options) {
  const result = spawn.call(this, options);
  if (point === 'stop' && options.args.includes('stop')) kill();
  return result;
};
