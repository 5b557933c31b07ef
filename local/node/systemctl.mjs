// Passes the arguments of `systemctl` on a sandbox node to its supervisor.
import { createConnection } from 'node:net';
import { join } from 'node:path';

const socket = createConnection(join(process.env.BATON_ROOT, 'run', 's'));
let text = '';
socket.setEncoding('utf8');
socket.write(`${JSON.stringify(process.argv.slice(2))}\n`);
socket.on('data', (chunk) => {
  text += chunk;
});
socket.on('end', () => {
  const { exitCode, stdout, stderr } = JSON.parse(text);
  process.stdout.write(stdout);
  process.stderr.write(stderr);
  process.exitCode = exitCode;
});
socket.on('error', () => process.exit(1));
