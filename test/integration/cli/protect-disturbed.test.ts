import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Decrypter, Encrypter, generateIdentity, identityToRecipient } from 'age-encryption';
import { describe, expect, test, vi } from 'vitest';
import { Outage } from '../../../cli/commands/protect/outage.ts';
import { firstKey } from '../../safety/sim/operator/keys.ts';
import { openRecoveryCopy } from '../../support/cli/protect-world.ts';
import {
  disturbances,
  disturbAtRandom,
  disturbWhen,
  getPhase,
  kinds,
  phases,
  type Hit,
  type Scene,
} from './protect-disturbed/disturbances.ts';
import { beginWatched, playToEnd } from './protect-disturbed/story.ts';

/**
 * Disturbs `baton protect` at random, from a watched validator to the shred. The operator does only
 * what the screen says. BATON_SEEDS=FROM-TO selects other seeds.
 */

const chosen = process.env['BATON_SEEDS'];
const [firstSeed = 1, lastSeed = 6] = chosen?.split('-').map(Number) ?? [];
const seeds = Array.from({ length: lastSeed - firstSeed + 1 }, (_, index) => firstSeed + index);
const settings = seeds.map((seed) => ({ seed, nodes: 1 + (seed % 2), isAlone: seed % 4 < 2 }));

const leaseAdvice = /baton (switchover|failover|lower-floor|fence-test|retire|gate close)/;

const gateSettings = seeds.map((seed) => ({
  seed,
  nodes: 2 + (seed % 2),
  isAlone: seed % 4 < 2,
  custody: 'gate' as const,
}));

const expectProtected = async (scene: Scene): Promise<void> => {
  const outcome = await playToEnd(scene);
  const story = scene.terminal.lines.join('\n');
  const names = scene.world.nodes.map(({ machine }) => machine.name);
  const isGate = scene.world.stack.config('hub-1')?.custody === 'gate';
  const signer = names.slice(0, 2).at(-1);
  expect(isGate, story).toBe(scene.operator.custody === 'gate');
  if (isGate) expect(story).not.toMatch(leaseAdvice);
  expect(outcome, story).toEqual({
    gaveUp: undefined,
    silentOutage: undefined,
    able: isGate ? names : [signer],
    signing: isGate
      ? (expect.toSatisfy(({ length }: string[]) => length > 0) as unknown)
      : [signer],
    doubleSigning: [],
    plainKeys: [],
  });
  await expect(openRecoveryCopy(scene.operator.safe), story).resolves.toBe(firstKey.text);
};

describe('at random', () => {
  const allHits: Hit[] = [];
  const felt: string[] = [];

  test.each(settings)('seed $seed ends protected (nodes: $nodes)', async (setting) => {
    const scene = await beginWatched(setting);
    const hits = disturbAtRandom(scene);
    await expectProtected(scene);
    allHits.push(...hits);
    felt.push(...scene.world.felt);
  });

  test.skipIf(chosen)('together the seeds strike every phase, and with every kind', () => {
    expect(new Set(allHits.map(({ phase }) => phase))).toEqual(new Set(phases));
    expect(new Set(allHits.map(({ kind }) => kind))).toEqual(new Set(kinds));
    const lost = ['lost aws', 'lost ssh'];
    for (const effect of [...lost, 'expired sign-in', 'wrong answer', 'changed fleet']) {
      expect(felt).toContain(effect);
    }
  });
});

describe('active-active', () => {
  const allHits: Hit[] = [];

  test.each(gateSettings)('seed $seed ends with $nodes members that sign', async (setting) => {
    const scene = await beginWatched(setting);
    const hits = disturbAtRandom(scene);
    await expectProtected(scene);
    allHits.push(...hits);
  });

  test.skipIf(chosen)('together the seeds strike the hand-over and the take-out', () => {
    // The take-out has the place of the switchover.
    expect(allHits.map(({ phase }) => phase)).toEqual(
      expect.arrayContaining(['hand-over', 'switchover']),
    );
  });

  test('chosen in the file after the guards were installed, it installs them again', async () => {
    const scene = await beginWatched({ seed: 0, nodes: 2, isAlone: true });
    const { terminal, operator, world } = scene;
    const answer = terminal.onQuestion;
    terminal.onQuestion = (question) => (question.includes('now?') ? 'n' : answer(question));
    expect((await terminal.protect()).exitCode).toBe(10);
    const edited = readFileSync(world.file, 'utf8')
      .replace('onControlPlaneLoss: hold', 'onControlPlaneLoss: stop')
      .replace(/ +holder:/, '    custody: gate\n$&');
    writeFileSync(world.file, edited);
    terminal.onQuestion = answer;
    operator.custody = 'gate';
    await expectProtected(scene);
  });
});

const beginSimply = (): Promise<Scene> => beginWatched({ seed: 0, nodes: 1, isAlone: true });

const loseSsh = ({ world }: Scene): void => {
  world.lostUntilMs.ssh = world.scheduler.nowMs + 60_000;
};

describe('at a chosen point', () => {
  test('the identity is lost during the seal', async () => {
    const scene = await beginSimply();
    const isWritten = () => existsSync(join(scene.world.folder, 'hub-1.identity.txt'));
    disturbWhen(scene, isWritten, () => disturbances['lost identity'](scene));
    await expectProtected(scene);
  });

  test('SSH is lost before the shred', async () => {
    const scene = await beginSimply();
    const isLastPhase = () => getPhase(scene.terminal) === 'remove-key';
    disturbWhen(scene, isLastPhase, () => loseSsh(scene));
    await expectProtected(scene);
  });

  test('SSH is lost after a hand-over that has stopped the client and its guard', async () => {
    const scene = await beginSimply();
    disturbances['failed installer'](scene);
    const isStopped = () => scene.world.machines.some(({ nodeDisabled }) => nodeDisabled);
    disturbWhen(scene, isStopped, () => {
      loseSsh(scene);
      disturbances.kill(scene);
    });
    await expectProtected(scene);
  });
});

describe('controls', () => {
  test('without the notice before the stop, the outage is silent', async () => {
    const scene = await beginSimply();
    vi.spyOn(Outage.prototype, 'print').mockReturnValue();
    expect((await playToEnd(scene)).silentOutage).toBe('the screen has no notice');
  });

  test('without the notice at an error, the outage is silent', async () => {
    const scene = await beginSimply();
    vi.spyOn(Outage.prototype, 'reportDuring').mockImplementation((work) => work());
    disturbances['failed installer'](scene);
    expect((await playToEnd(scene)).silentOutage).toBe('the last words have no notice');
  });

  test('a copy that Baton writes and verifies with another identity does not open', async () => {
    const scene = await beginSimply();
    const identity = await generateIdentity();
    const recipient = await identityToRecipient(identity);
    const addRecipient = Reflect.get(Encrypter.prototype, 'addRecipient');
    const addIdentity = Reflect.get(Decrypter.prototype, 'addIdentity');
    vi.spyOn(Encrypter.prototype, 'addRecipient').mockImplementation(function (this: Encrypter) {
      addRecipient.call(this, recipient);
    });
    vi.spyOn(Decrypter.prototype, 'addIdentity').mockImplementation(function (this: Decrypter) {
      addIdentity.call(this, identity);
    });
    expect(await playToEnd(scene)).toMatchObject({ gaveUp: undefined, plainKeys: [] });
    vi.restoreAllMocks();
    await expect(openRecoveryCopy(scene.operator.safe)).rejects.toThrow('no identity matched');
  });
});
