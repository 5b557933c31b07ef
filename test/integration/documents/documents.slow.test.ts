import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, linkSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { fenceOutput } from '../../../core/safety/proofs.ts';
import { checkParameters, getScript } from '../../../local/aws/ssm.ts';
import { documentExamples } from '../../infra/deploy/document-examples.ts';
import { loadSsmDocument, type ScriptResult } from './document.ts';
import { FakeNode, systemdVersions } from './fake-node.ts';

/**
 * The SSM documents: their parameters, and their scripts on a fake node whose systemctl can be made
 * to fail.
 */

const names = ['fence', 'rejoin', 'inspect'] as const;
/** A process list with a pid above the kernel's limit, so that killing it hits nothing. */
const impossiblePid = `${String(2 ** 22 + 1)}\n`;
const validExample = (name: string): string => documentExamples[name]?.valid[0] ?? '';

describe.each(names)('%s', (name) => {
  const document = loadSsmDocument(name);
  const wanted = Object.keys(document.parameters);
  const given = Object.fromEntries(wanted.map((item) => [item, [validExample(item)]]));
  test('accepts valid parameters', () => {
    expect(checkParameters(document, given)).toEqual(
      Object.fromEntries(wanted.map((item) => [item, validExample(item)])),
    );
  });
  test('refuses invalid, missing and unknown parameters', () => {
    for (const item of wanted) {
      for (const value of documentExamples[item]?.invalid ?? []) {
        expect(
          () => checkParameters(document, { ...given, [item]: [value] }),
          `${item}=${value}`,
        ).toThrow('does not match');
      }
      expect(() => checkParameters(document, { ...given, [item]: [] })).toThrow('is missing');
    }
    expect(() => checkParameters(document, { ...given, Command: ['x'] })).toThrow(
      'is not of this document',
    );
  });
  test('every pattern is anchored, and no parameter is spliced into the script', () => {
    for (const { allowedPattern } of Object.values(document.parameters)) {
      expect(allowedPattern).toMatch(/^\^.*\$$/);
    }
    expect(getScript(document)).not.toContain('{{');
  });
  test('passes shellcheck, if it is installed', ({ skip }) => {
    if (spawnSync('shellcheck', ['--version']).status !== 0) {
      skip('shellcheck is not on this machine; .ci/run installs it');
    }
    const script = getScript(document);
    expect(
      spawnSync('shellcheck', ['-s', 'sh', '-'], { input: script, encoding: 'utf8' }).stdout,
    ).toBe('');
  });
});

describe.each(systemdVersions)('the scripts on a node with systemd %i', (version) => {
  let node: FakeNode;
  let root = '';
  const state = (name: string, content = ''): void => node.state(name, content);
  const writeFacts = (text: string): void => writeFileSync(join(root, 'etc/baton/hub-1.env'), text);
  const writeWatermark = (text: string): void =>
    writeFileSync(join(root, 'var/lib/baton/hub-1/watermark.json'), text);
  const run = (name: string): ScriptResult => node.run(name);
  beforeEach(() => {
    node = new FakeNode(version);
    root = node.root;
  });
  afterEach(() => {
    node.remove();
  });

  test('fence stops, masks, wipes, verifies, and prints a proof that core accepts', () => {
    writeWatermark('{"kind":"consensus","height":12,"round":0,"step":3}\n{"content":"x"}\n');
    const { code, last } = run('fence');
    expect(code).toBe(0);
    expect(fenceOutput.parse(last)).toMatchObject({
      term: 2,
      unitMasked: true,
      tasks: 0,
      keyFiles: 0,
      watermark: { kind: 'consensus', height: 12, round: 0, step: 3 },
    });
    expect(existsSync(join(root, 'run/baton/hub-1/key'))).toBe(false);
  });
  test('fence sets a foreign key aside, and erases only that of the guard', () => {
    const aside = (version: number): string =>
      join(root, `var/lib/baton/hub-1/set-aside/${version}/run/baton/hub-1`);
    for (const version of [1, 2]) {
      const original = join(root, `original-${version}`);
      writeFileSync(original, `key ${version}`);
      linkSync(original, join(root, 'run/baton/hub-1/rotated key'));
      expect(run('fence').code).toBe(0);
      expect(readFileSync(original, 'utf8')).toBe(`key ${version}`);
      expect(readFileSync(join(aside(version), 'rotated key'), 'utf8')).toBe(`key ${version}`);
    }
    expect(readdirSync(aside(1))).toEqual(['rotated key']);
  });
  test('fence leaves a foreign key that it cannot set aside, and gives no proof', () => {
    writeFileSync(join(root, 'var/lib/baton/hub-1/set-aside'), '');
    writeFileSync(join(root, 'run/baton/hub-1/rotated'), 'theirs');
    expect(run('fence')).toMatchObject({ code: 1, last: { reason: 'a key file is left' } });
    expect(readdirSync(join(root, 'run/baton/hub-1'))).toEqual(['rotated']);
  });
  test('before the hand-over, fence erases no foreign key and rejoin starts nothing', () => {
    writeFileSync(join(root, 'var/lib/baton/hub-1/own-key'), 'found\n');
    expect(run('fence').code).toBe(0);
    expect(existsSync(join(root, 'var/lib/baton/hub-1/set-aside/1/run/baton/hub-1/key'))).toBe(
      true,
    );
    expect(run('rejoin').code).toBe(1);
    expect(readFileSync(join(root, 'state', 'log'), 'utf8')).not.toContain('start ');
  });
  test('fence is idempotent', () => {
    expect(run('fence').code).toBe(0);
    expect(run('fence')).toMatchObject({ code: 0, last: { ok: true, watermark: null } });
  });
  test("a unit whose file is at the mask's path is masked, and rejoin restores the file", () => {
    const file = join(root, 'etc/systemd/system/x.service');
    writeFileSync(file, '[Service]');
    expect(run('fence')).toMatchObject({ code: 0, last: { unitMasked: true, ok: true } });
    expect(run('fence')).toMatchObject({ code: 0, last: { unitMasked: true, ok: true } });
    expect(existsSync(file)).toBe(false);
    expect(run('rejoin')).toMatchObject({ code: 0, last: { ok: true } });
    expect(readFileSync(file, 'utf8')).toBe('[Service]');
    expect(existsSync(`${file}.fenced`)).toBe(false);
  });
  test('if that file cannot be moved, everything is still killed, but there is no proof', () => {
    writeFileSync(join(root, 'etc/systemd/system/x.service'), '[Service]');
    writeFileSync(join(root, 'bin', 'mv'), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
    state('x.service.stubborn');
    expect(run('fence')).toMatchObject({
      code: 1,
      last: { ok: false, reason: 'the validator is not masked' },
    });
    expect(readFileSync(join(root, 'state', 'log'), 'utf8')).toContain('kill x.service');
    expect(existsSync(join(root, 'run/baton/hub-1/key'))).toBe(false);
  });
  test('a validator that does not stop is killed before the next wait', () => {
    state('x.service.stubborn');
    expect(run('fence').code).toBe(0);
    const log = readFileSync(join(root, 'state', 'log'), 'utf8').split('\n');
    expect(log.filter((line) => line.endsWith(' x.service')).slice(0, 3)).toEqual([
      'stop x.service',
      'kill x.service',
      'stop x.service',
    ]);
  });
  test('an unresponsive guard is killed', () => {
    state('baton-guard@hub-1.service.stubborn');
    expect(run('fence').code).toBe(0);
    expect(readFileSync(join(root, 'state', 'log'), 'utf8')).toContain(
      'kill baton-guard@hub-1.service',
    );
  });
  test.each<[string, () => void, string]>([
    [
      'a unit that does not stop',
      () => {
        state('x.service.stubborn');
        state('x.service.immortal');
      },
      'the validator still runs',
    ],
    [
      'a unit that systemctl cannot kill',
      () => {
        state('x.service.stubborn');
        state('x.service.unkillable');
      },
      'the validator still runs: deactivating, tasks 1 (systemctl kill: Failed to kill unit x.service: Connection timed out)',
    ],
    [
      'tasks left in the unit',
      () => {
        state('x.service.tasks', '3');
      },
      'the validator still runs',
    ],
    [
      'an unknown task count',
      () => {
        state('x.service.tasks', '');
      },
      'the validator still runs',
    ],
    [
      'a process below a unit whose tasks are not counted',
      () => {
        node.inCgroup('system.slice/x.service/worker', impossiblePid);
      },
      'the validator still runs',
    ],
    [
      'a process of the guard, in the slice of its template',
      () => {
        node.inCgroup('system.slice/system-baton.slice/baton-guard@hub-1.service', impossiblePid);
      },
      'the guard still runs',
    ],
    [
      'a tree of processes that cannot be read',
      () => {
        rmSync(join(root, 'sys'), { recursive: true });
      },
      'the validator still runs',
    ],
    [
      'a unit that systemd is about to start again',
      () => {
        state('x.service.sub', 'dead-before-auto-restart');
      },
      'the validator still runs',
    ],
    [
      'a guard that cannot be killed',
      () => {
        state('baton-guard@hub-1.service.stubborn');
        state('baton-guard@hub-1.service.immortal');
      },
      'the guard still runs',
    ],
    [
      'a mask that does not hold',
      () => {
        state('x.service.nomask');
      },
      'the validator is not masked',
    ],
    [
      'no facts',
      () => {
        rmSync(join(root, 'etc/baton/hub-1.env'));
      },
      'no facts about this validator',
    ],
    [
      'an incomplete .env file',
      () => {
        writeFacts('VALIDATOR_UNIT=x.service\n');
      },
      'the facts are not complete',
    ],
    [
      'a .env file with shell syntax',
      () => {
        writeFacts('VALIDATOR_UNIT=$(reboot)\nGUARD_UNIT=g\nKEY_DIR=/x\nWATERMARK_FILE=/y\n');
      },
      'the facts are not complete',
    ],
    [
      'a key folder that is not Baton’s',
      () => {
        writeFacts(
          'VALIDATOR_UNIT=x.service\nGUARD_UNIT=g.service\nKEY_DIR=/etc\nWATERMARK_FILE=/y\n',
        );
      },
      'not a folder of Baton',
    ],
  ])('%s gives no proof', (_, change, reason) => {
    change();
    const { code, last } = run('fence');
    expect(code).toBe(1);
    expect(last).toMatchObject({ ok: false, reason: expect.stringContaining(reason) as string });
    expect(fenceOutput.safeParse(last).success).toBe(false);
  });
  test('a process that outlived its unit is killed, even without task accounting', async () => {
    const left = spawn('sleep', ['60']);
    const gone = once(left, 'exit');
    node.inCgroup('system.slice/x.service', `${String(left.pid)}\n`);
    // The kernel would empty the process list. The fake's list stays, so there is no proof.
    expect(run('fence')).toMatchObject({ code: 1, last: { ok: false } });
    expect(await gone).toEqual([null, 'SIGKILL']);
  });
  test('a process in a unit with a longer name is not mistaken for ours', () => {
    node.inCgroup('system.slice/ax.service', impossiblePid);
    expect(run('fence')).toMatchObject({ code: 0, last: { ok: true } });
  });
  test('an Ethereum watermark is reported with its three parts', () => {
    writeWatermark('{"kind":"eip3076","slot":95,"source":3,"target":4}\nnull\n');
    expect(run('fence').last).toMatchObject({
      ok: true,
      watermark: { kind: 'eip3076', slot: 95, source: 3, target: 4 },
    });
  });
  test('a malformed watermark is omitted', () => {
    for (const text of [
      '{"kind":"consensus","height":12}',
      '{"kind":"slot","slot":-1}',
      '{"kind":"slot","slot":1},"ok":true',
      'x',
      '',
    ]) {
      writeWatermark(text);
      expect(run('fence').last).toMatchObject({ ok: true, watermark: null });
    }
  });
  test('rejoin restarts the guard, not the validator', () => {
    run('fence');
    expect(run('rejoin')).toMatchObject({
      code: 0,
      last: { baton: 'rejoin', term: 2, guardActive: 'active', ok: true },
    });
    expect(run('inspect').last).toMatchObject({ unitActive: 'inactive' });
  });
  test('rejoin refuses a node that still has a key', () => {
    run('fence');
    writeFileSync(join(root, 'run/baton/hub-1/key'), 'secret');
    expect(run('rejoin')).toMatchObject({
      code: 1,
      last: { ok: false, reason: 'a key file is left on a node without a guard' },
    });
  });
  test('rejoin refuses a node whose validator has its own key', () => {
    run('fence');
    writeFileSync(join(root, 'var/lib/baton/hub-1/own-key'), 'found\n');
    expect(run('rejoin')).toMatchObject({ code: 1, last: { ok: false, code: 'Refused' } });
    expect(run('inspect').last).toMatchObject({ unitLoad: 'masked' });
  });
  test('inspect reports, and changes nothing', () => {
    expect(run('inspect')).toMatchObject({
      code: 0,
      last: {
        unitActive: 'active',
        unitLoad: 'loaded',
        bootId: expect.stringMatching(/^[0-9a-f-]{36}$/) as string,
        guardActive: 'active',
        keyFiles: 1,
        ok: true,
      },
    });
    expect(existsSync(join(root, 'run/baton/hub-1/key'))).toBe(true);
  });
});
