import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { ensureStopped } from '../../../chains/shared/node/node.ts';
import { formatObstacle } from '../../../core/guard/client.ts';
import { timing } from '../../../core/safety/timing.ts';
import { createValidatorUnit } from '../../../guard/unit/unit-host.ts';
import type { ValidatorUnit } from '../../../guard/unit/validator-unit.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { FakeNode } from './fake-node.ts';
import { installRuntimes, listSigners } from './fake-runtime.ts';
import { stopCases, type StopCase } from './stop-cases.ts';

const unit = 'x.service';
let node: FakeNode;
beforeEach(() => {
  node = new FakeNode();
  vi.stubEnv('PATH', [join(node.root, 'bin'), process.env['PATH']].join(delimiter));
  vi.stubEnv('BATON_ROOT', node.root);
});
afterEach(() => {
  vi.unstubAllEnvs();
  node.remove();
});

const statePath = (name = '') => join(node.root, 'var/lib/baton/hub-1', name);

const arrange = (stopCase: StopCase, chain: object = { kind: 'systemd' }) => {
  const home = join(node.root, 'home');
  const expand = (text: string) => text.replaceAll('~', home);
  mkdirSync(home);
  symlinkSync('/bin/sleep', join(home, 'signer'));
  for (const [name, text] of Object.entries(stopCase.files ?? {})) {
    writeFileSync(join(home, name), expand(text), { mode: 0o755 });
  }
  node.defineUnit(unit, expand(stopCase.unit));
  if (stopCase.isActivating) node.state(`${unit}.unready`);
  node.state(`${unit}.tasks`, '0\n');
  installRuntimes(node, stopCase.containers ?? []);
  if (stopCase.ended === 'kill') execFileSync('systemctl', ['kill', '--signal=SIGKILL', unit]);
  if (stopCase.ended === 'stop') execFileSync('systemctl', ['stop', unit]);
  if (stopCase.fault) node.state(stopCase.fault);
  if (stopCase.observed) writeFileSync(statePath('launch'), `${expand(stopCase.observed)}\n`);
  if (stopCase.inUnit) {
    node.inProc('4710', { exe: stopCase.inUnit, cgroup: `0::/system.slice/${unit}\n` });
    node.inCgroup(`system.slice/${unit}`, '4710\n');
    node.state(`${unit}.status`, `   └─4710 ${stopCase.inUnit} run image\n`);
  }
  writeFileSync(
    join(node.root, 'etc/baton/hub-1.json'),
    JSON.stringify({ chain, launches: stopCase.launches }, null, 2),
  );
};

const expectOutcome = ({ refusal, containers = [] }: StopCase, reason: unknown) => {
  const others = containers.map(({ name }) => name).filter((name) => name.startsWith('other'));
  if (refusal === undefined) {
    expect(reason).toBeUndefined();
    expect(listSigners(node).sort()).toEqual(others.sort());
  } else {
    expect(String(reason)).toMatch(new RegExp(refusal));
    expect(listSigners(node)).toEqual(expect.arrayContaining(others));
  }
};

const stopTiming = timing.parse({ stopMs: 2_000 });
const openUnit = ({ launches }: StopCase) =>
  createValidatorUnit(
    { unit, launches, timing: stopTiming, paths: { keyDir: '', stateDir: statePath() } },
    { isSandboxed: false },
  );
const relinquish = async (units: ValidatorUnit) => {
  try {
    await ensureStopped({ unit, units, stopMs: stopTiming.stopMs, clock: systemClock });
    await units.confirmStop();
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
};

describe.each(stopCases)('%s', (_, stopCase) => {
  const { refusal, warns = refusal !== undefined } = stopCase;
  const outcome = refusal === undefined ? 'proves the stop' : 'gives no proof';

  test(`the guard ${outcome}`, async () => {
    arrange(stopCase);
    const units = openUnit(stopCase);
    // A runtime in the unit's cgroup is seen only by the periodic audit.
    if (stopCase.inUnit) await units.audit();
    expectOutcome(stopCase, await relinquish(units));
    if (refusal?.includes('not stop')) return;
    expectOutcome(stopCase, await relinquish(openUnit(stopCase)));
  });

  test(`the fence ${outcome}`, () => {
    arrange(stopCase);
    // The second attempt finds the unit masked and its processes gone.
    for (const attempt of stopCase.containers || stopCase.inUnit ? [1, 2] : [1]) {
      const { code, last } = node.run('fence');
      expectOutcome(stopCase, last['reason']);
      expect([attempt, code, last['ok']]).toEqual([attempt, refusal ? 1 : 0, !refusal]);
      node.inCgroup(`system.slice/${unit}`, '');
    }
  });

  test(`the guard and the daily test ${warns ? 'warn alike' : 'do not warn'}`, async () => {
    arrange(stopCase);
    const obstacle = await openUnit(stopCase).audit();
    expect(obstacle !== null).toBe(warns);
    expect(node.run('inspect').last['obstacle']).toBe(obstacle && formatObstacle(obstacle));
  });
});

const findCase = (title: string): StopCase => {
  const found = new Map(stopCases).get(title);
  if (found === undefined) throw new Error(`no case "${title}"`);
  return found;
};

test.each([{ kind: 'cometbft' }, { kind: 'ethereum', mode: 'signer' }])(
  'where the guard is the signer, the proof does not depend on the launcher: %j',
  (chain) => {
    arrange(findCase('a script that hides its container'), chain);
    expect(node.run('inspect').last['obstacle']).toBeNull();
    expect(node.run('fence').last['ok']).toBe(true);
    // A validator with its own key needs no guard to sign.
    writeFileSync(join(node.root, 'var/lib/baton/hub-1/own-key'), 'found\n');
    expect(node.run('fence').last['ok']).toBe(false);
  },
);

test.each(['a script that hides its container', 'a daemon that is down'])(
  '%s does not prevent the guard from starting the unit',
  async (title) => {
    arrange(findCase(title));
    const units = openUnit(findCase(title));
    await ensureStopped({ unit, units, stopMs: stopTiming.stopMs, clock: systemClock });
    expect(units.isStopConfirmed()).toBe(false);
    expect(await units.start(unit)).toBe(true);
  },
);

describe.each([
  'a unit that was edited while its container ran',
  'a misspelled declaration',
  'a container that is running',
])('%s', (title) => {
  const stopCase = findCase(title);
  const stops = {
    guard: () => relinquish(openUnit(stopCase)),
    fence: async () => node.run('fence').last['reason'],
  };

  test.each([
    ['guard', 'slow'],
    ['guard', 'daemon-down'],
    ['fence', 'daemon-down'],
    ['guard', `${unit}.stateless`],
    ['fence', `${unit}.stateless`],
  ] as const)('gives the %s the same result after a first stop with %s', async (by, fault) => {
    arrange(stopCase);
    node.state(fault);
    await stops[by]();
    rmSync(join(node.root, 'state', fault), { force: true });
    expectOutcome(stopCase, await stops[by]());
  });
});

test('the fence drops a last duty that was stored while the container still ran', () => {
  arrange(findCase('a container that is running'));
  writeFileSync(statePath('watermark.json'), '{"kind":"slot","slot":7}\n');
  expect(node.run('fence').last).toMatchObject({ ok: true, watermark: null });
  expect(node.run('fence').last).toMatchObject({ ok: true, watermark: null });
});

test('a unit that an older fence masked is identified by the command that the fence saved', () => {
  arrange(findCase('a container that is paused'));
  node.state(`${unit}.masked`);
  writeFileSync(statePath('program'), 'docker\ndocker run --name vc image\n');
  expectOutcome(findCase('a container that is paused'), node.run('fence').last['reason']);
});
