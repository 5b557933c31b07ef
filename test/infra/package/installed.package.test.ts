import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { cliJson } from '../../../cli/json/index.ts';
import { loadDeployment } from '../../../local/deployment.ts';
import { root, version } from '../../../adapters/os/installation.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { closeServer, listen } from '../../../local/loopback.ts';
import { PlainCometbft } from '../../support/plain-cometbft.ts';
import { home, installNode, createShell, type Shell } from './installed.ts';

/**
 * Installs Baton as a new user would. The git URL gives the committed code, and the tarball gives
 * the working tree.
 */

const tarball = join(home, `baton-failover-${version()}.tgz`);
const drillSucceeded = /fenced \(relinquished\).*Nobody signed twice.*It ended as it must/s;
const longPoll = { timeout: 120_000, interval: 2_000 };
let user: Shell;

beforeAll(async () => {
  await createShell('packer').runOrThrow(`cd '${root}' && npm pack --pack-destination '${home}'`);
  user = createShell('user', await installNode(22));
  await user.runOrThrow(`npm install -g '${tarball}'`);
});
afterAll(() => rmSync(home, { recursive: true, force: true }));

/** Starts a `baton local` line in a terminal of its own, and waits until it is up. */
const startLocal = async ({ cwd, env }: Shell, line: string): Promise<string> => {
  const child = spawn('bash', ['--norc', '-c', `exec ${line} 2>&1`], { cwd, env });
  const ended = once(child, 'exit');
  onTestFinished(async () => {
    child.kill('SIGINT');
    await ended;
  });
  let output = '';
  child.stdout.on('data', (piece) => (output += String(piece)));
  await vi.waitFor(() => expect(output).toContain('Ctrl-C ends everything'), longPoll);
  return output;
};

describe('from the tarball, globally, on Node 22', () => {
  test('it contains no tests, and no TypeScript except its types', async () => {
    const files = (await user.runOrThrow(`tar -tzf '${tarball}'`)).split('\n');
    expect(files.filter((file) => /\.test\.|\/test\/|\.ts$/.test(file))).toEqual([
      'package/dist/package/types.d.ts',
    ]);
  });
  test('the drill runs', async () => {
    expect(await user.runOrThrow('baton drill')).toMatch(drillSucceeded);
  });
  test('watch finds a validator, and its unit is where docs/watch.md says', async () => {
    const chain = new PlainCometbft(systemClock);
    const server = createServer(chain.handle);
    onTestFinished(() => closeServer(server));
    const target = `--rpc ${await listen(server)} --validator ${chain.members[0]?.address}`;
    expect(await user.runOrThrow(`baton watch ${target} --once`)).toMatch(/ ok +healthy +active /);
    const manual = readFileSync(join(root, 'docs', 'watch.md'), 'utf8');
    const [unit] = /"\$\(npm root -g\)\S+"/.exec(manual) ?? [];
    expect(await user.runOrThrow(`cat ${unit}`)).toContain('baton watch /etc/baton-watch/');
  });
  test('--help loads no library but commander', async () => {
    const loaded = await user.runOrThrow(
      `NODE_DEBUG=esm baton --help 2>&1 | grep -o 'failover/node_modules/[^/]*/' | sort -u`,
    );
    expect(loaded).toBe('failover/node_modules/commander/\n');
    expect(await user.runOrThrow('baton --version')).toBe(`${version()}\n`);
  });
  test('an older Node gets a clear error message', async () => {
    const { code, output } = await user.run(`'${await installNode(18)}' bin/baton status`);
    expect(output).toContain('Baton needs Node 22 or later');
    expect(code).toBe(2);
  });
  test.each([
    'stauts',
    'seal',
    'status --now',
    'resume a b',
    'drill --chain x',
    'status',
    'cost none.yaml',
    'local status',
  ])('baton %s is bad input, in JSON too', async (words) => {
    const { code, output } = await user.run(`baton ${words} --json`);
    expect(cliJson.error.safeParse(JSON.parse(output)).success).toBe(true);
    expect(code).toBe(2);
  });
  test('Ctrl-C at a prompt exits quietly', async () => {
    const typing = `(until grep -qs 'Id of' screen; do sleep 0.2; done; printf '\\003')`;
    const { code, output } = await user.run(
      `${typing} | script -qfec 'baton init --out none.yaml' screen`,
    );
    expect(output).not.toMatch(/Error|Unexpected|Warning/);
    expect(code).toBe(130);
  });
  test("eject writes the same stack, prebuilt, and an update keeps sam's saved settings", async () => {
    await user.runOrThrow(
      'baton eject out && cd out/guard && sha256sum -c --strict SHA256SUMS && node guard.mjs --version',
    );
    const [ejected, source] = [join(user.cwd, 'out'), root].map((folder) =>
      loadDeployment(join(folder, 'template.yaml'), {
        SlackEnabled: 'true',
        RelayEnabled: 'true',
        DrillsEnabled: 'true',
      }),
    );
    const withoutCode = (deployment: typeof source): unknown =>
      JSON.parse(
        JSON.stringify(deployment?.resolved.resources, (key, value: unknown) =>
          ['CodeUri', 'Metadata'].includes(key) ? undefined : value,
        ),
      );
    expect(withoutCode(ejected)).toEqual(withoutCode(source));
    expect(
      ejected?.functions.filter(
        ({ codeUri, handler: [stem] }) => !existsSync(join(codeUri, `${stem}.mjs`)),
      ),
    ).toEqual([]);
    expect((await user.run('baton eject out')).code).toBe(2);
    expect((await user.run('baton eject bin --force')).code).toBe(2);
    expect(
      await user.runOrThrow(
        'echo mine >out/samconfig.toml && baton eject out --force >/dev/null && cat out/samconfig.toml',
      ),
    ).toBe('mine\n');
  });
  test('bash, zsh and fish complete a subcommand', async () => {
    const scripts = {
      bash: 'eval "$(baton completion bash)"; COMP_WORDS=(baton gate r); COMP_CWORD=2; _baton; echo $COMPREPLY',
      zsh: 'compdef() { }; compadd() { echo $2 }; eval "$(baton completion zsh)"; words=(baton gate r); CURRENT=3; _baton',
      fish: 'baton completion fish | source; complete -C "baton gate r"',
    };
    for (const [shell, script] of Object.entries(scripts)) {
      expect(await user.runOrThrow(`${shell} -c '${script}'`), shell).toBe('remove\n');
    }
  });
  test('the transcript in docs/local.md matches the real output', async () => {
    const page = readFileSync(join(root, 'docs', 'local.md'), 'utf8');
    writeFileSync(join(user.cwd, 'answers.json'), /```json\n(.*?)```/s.exec(page)?.[1] ?? '');
    const steps = [...page.matchAll(/```console\n(.*?)```/gs)].flatMap(([, block = '']) =>
      block.split(/^\$ /m).slice(1),
    );
    expect(steps.length).toBeGreaterThan(10);
    let prefix = '';
    for (const step of steps) {
      const [line = '', ...shown] = step.trim().split('\n');
      const check = (output: string): void => {
        for (const piece of shown.flatMap((item) => item.split('…'))) {
          expect(output, line).toContain(piece.trim());
        }
      };
      if (line.startsWith('eval ')) prefix = `${line}\n`;
      else if (line.startsWith('baton local --')) {
        check(await startLocal(user, line));
      } else {
        await vi.waitFor(
          async () => check(await user.runOrThrow(prefix + line)),
          line.includes('# until') ? longPoll : { timeout: 120_000, interval: 120_000 },
        );
      }
    }
  });
});

test('from a git URL, by npx, on this Node: the drill runs, and a fenced machine comes back', async () => {
  const shell = createShell('git');
  await shell.runOrThrow(`npm install 'git+file://${root}'`);
  expect(await shell.runOrThrow('npx --no baton drill')).toMatch(drillSucceeded);

  await startLocal(shell, 'node_modules/.bin/baton local');
  const baton = (words: string): Promise<string> =>
    shell.runOrThrow(`PATH=node_modules/.bin:$PATH; eval "$(baton local env)"; baton ${words}`);
  const shows = (words: string, text: string): Promise<void> =>
    vi.waitFor(async () => expect(await baton(words)).toContain(text), longPoll);
  await baton('local break amber --how freeze');
  await shows('approve hub-1 --profile alex', 'Approved');
  await shows('history hub-1', 'SUCCEEDED');
  await baton('local mend amber');
  await baton('readmit hub-1 amber');
  await shows('status hub-1', 'amber (i-00000001): gate closed');
  const status = cliJson.local.options[0].parse(JSON.parse(await baton('local status --json')));
  expect(status.validators.map(({ doubleSigned }) => doubleSigned)).toEqual([0, 0]);
  expect(await (await fetch(status.page)).text()).toContain('hub-2');
  expect((await fetch(status.slack)).status).toBe(200);
  await baton('local stop');
  expect(existsSync(status.folder)).toBe(false);
});

test('from a git URL, globally: the command in docs/install.md works, even after the shorter one failed', async () => {
  const shell = createShell('global-git');
  const url = `'git+file://${root}'`;
  expect((await shell.run(`npm install -g ${url}`)).code).not.toBe(0);

  await shell.runOrThrow(`npm install -g "./$(npm pack --silent ${url})"`);
  expect(
    await shell.runOrThrow('baton eject out && baton cost out/validators.example.yaml'),
  ).toContain('Together $');
});
