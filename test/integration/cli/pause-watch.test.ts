import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { createChains } from '../../../chains/queries/index.ts';
import { buildProgram } from '../../../cli/baton.ts';
import { createControlListener } from '../../../cli/commands/watch/control.ts';
import { WatchSession } from '../../../cli/commands/watch/session.ts';
import { emptyState, StateFile } from '../../../cli/commands/watch/state-file.ts';
import { createOutput } from '../../../cli/io/output.ts';
import type { Context } from '../../../cli/operations/context.ts';
import { parseFleet } from '../../../cli/operations/discovery/fleet.ts';
import { getSocketPath } from '../../../cli/operations/local-watch/paths.ts';
import { pauseJson, resumeJson } from '../../../cli/operations/pause/json.ts';
import { findPauseTarget } from '../../../cli/operations/pause/target.ts';
import { PlainCometbft } from '../../support/chains/plain-cometbft.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';
import { read } from '../../repo/docs/extract-commands.ts';

/** `baton pause` and `baton resume` on a machine without AWS, through the sockets of its watches. */

const chain = new PlainCometbft(clock);
const userState = 'baton/watch-0123456789ab.json';
const serviceState = 'service/watch.json';

const run = async (line: string): Promise<{ code: number; json: unknown; err: string }> => {
  const result = { code: -1, json: undefined as unknown, err: '' };
  const program = buildProgram(undefined, (options) =>
    createOutput(options, {
      out: (text) => (result.json = JSON.parse(text) as unknown),
      err: (text) => (result.err += text),
      setExitCode: (code) => (result.code = code),
      terminal: false,
    }),
  );
  await program.parseAsync([...line.split(' '), '--json'], { from: 'user' });
  return result;
};

const setUp = () => {
  const folder = tempDirForTest('pause-');
  onTestFinished(() => void vi.unstubAllEnvs());
  const inherited = Object.keys(process.env).filter((name) => /^(AWS|BATON)_/.test(name));
  for (const name of [...inherited, 'AWS_REGION']) vi.stubEnv(name, undefined);
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  vi.stubEnv('AWS_CONFIG_FILE', join(folder, 'aws-config'));
  vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', join(folder, 'aws-credentials'));
  vi.stubEnv('XDG_STATE_HOME', folder);
  vi.stubEnv('STATE_DIRECTORY', join(folder, 'service'));

  const openState = async (name: string): Promise<StateFile> => {
    const state = await StateFile.open(join(folder, name));
    onTestFinished(state.close);
    state.save([], emptyState, 0);
    return state;
  };
  const startWatch = async (name: string, members: readonly number[]) => {
    const state = await openState(name);
    const file = `${state.path}.yaml`;
    const content = { version: 1, validators: members.map((member) => chain.getEntry(member)) };
    writeFileSync(file, JSON.stringify(content));
    const setup = { fleet: parseFleet(content), notifier: undefined };
    const session = new WatchSession({
      ...setup,
      clock,
      chains: createChains(() => chain.request),
      state,
      loadSetup: async () => setup,
      report: () => undefined,
    });
    state.serve(createControlListener(session, file));
    const listPaused = (): string[] => [...state.load(setup.fleet, 0).pauses.keys()];
    return { state, file, listPaused };
  };
  return { folder, openState, startWatch };
};

test('every watch of the validator is paused and resumed, and the output names the target', async () => {
  const { startWatch } = setUp();
  const watches = [await startWatch(userState, [0, 1]), await startWatch(serviceState, [0, 2])];
  const { code, json, err } = await run('pause hub-0 --for 2h');
  expect([code, pauseJson.parse(json)]).toMatchObject([0, { validator: 'hub-0', watch: true }]);
  expect(err).toMatchSnapshot();
  expect(watches.map(({ listPaused }) => listPaused())).toEqual([['hub-0'], ['hub-0']]);

  expect((await run('pause --all --for 1h --watch')).json).toMatchObject({
    validators: [{ kept: true }, { kept: false }, { kept: false }],
  });
  expect(resumeJson.parse((await run('resume hub-0 hub-2')).json)).toMatchObject({
    validators: [{ wasPaused: true }, { wasPaused: true }],
  });
  expect(watches.map(({ listPaused }) => listPaused())).toEqual([['hub-1'], []]);
});

test.each(['own.json', `${'folder/'.repeat(20)}own.json`])(
  '--state selects one watch, whose socket only its user may open: %#',
  async (name) => {
    const { startWatch } = setUp();
    const own = await startWatch(name, [0]);
    const other = await startWatch(userState, [0]);
    await run(`pause hub-0 --state ${own.state.path}`);
    expect([own.listPaused(), other.listPaused()]).toEqual([['hub-0'], []]);
    expect(statSync(getSocketPath(own.state.path)).mode & 0o777).toBe(0o600);
  },
);

test.each([
  ['pause hub-0 hub-9', 'ValidatorUnknown'],
  ['pause', 'InputInvalid'],
  ['pause hub-0 --all', 'InputInvalid'],
  ['pause --label rack=1', 'InputInvalid'],
  ['pause hub-0 --for 2', 'InputInvalid'],
  ['pause hub-0 --watch --stack baton', 'InputInvalid'],
  ['pause hub-0 --state missing.json', 'InputInvalid'],
])('%s is refused, and changes nothing', async (line, code) => {
  const { listPaused } = await setUp().startWatch(userState, [0]);
  const result = await run(line);
  expect([result, listPaused()]).toMatchObject([{ code: 2, json: { error: { code } } }, []]);
  expect(result.json).toMatchSnapshot();
});

test.each([
  { sign: 'an option', options: ' --stack baton' },
  { sign: 'a variable', variable: 'BATON_STACK' },
  { sign: 'a profile', profiles: '[profile operator]\nregion = eu-west-1\n' },
  { sign: 'a validator with nodes', fleet: read('validators.example.yaml') },
  { sign: 'a file that cannot be parsed', fleet: '[' },
])('$sign suggests a stack, so only --watch pauses the watch', async (example) => {
  const { options = '', variable, profiles, fleet } = example;
  const { folder, startWatch } = setUp();
  const { file, listPaused } = await startWatch(userState, [0]);
  if (variable) vi.stubEnv(variable, 'baton');
  if (profiles) writeFileSync(join(folder, 'aws-config'), profiles);
  if (fleet) writeFileSync(file, fleet);
  expect((await run(`pause hub-0${options}`)).json).toMatchObject({
    error: { reason: 'CredentialsInvalid', fix: expect.stringContaining('--watch') as string },
  });
  expect(listPaused()).toEqual([]);
  await run('pause hub-0 --watch');
  expect(listPaused()).toEqual(['hub-0']);
});

test('a stack that can be reached is the target, also beside a watch', async () => {
  await setUp().startWatch(userState, [0]);
  const stack = {} as Context;
  const options = { json: true, verbose: false };
  expect(await findPauseTarget(createOutput(options), async () => stack, options)).toBe(stack);
});

test('a watch that drops the request, as earlier releases do, differs from a stopped one', async () => {
  const state = await setUp().openState(userState);
  state.serve(({ socket }) => socket.destroy());
  expect(await run('pause hub-0 --watch')).toMatchObject({ code: 5 });
  state.close();
  expect(await run('pause hub-0 --watch')).toMatchObject({ code: 2 });
});
