import { statSync } from 'node:fs';
import { join } from 'node:path';
import { PutItemCommand } from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { itemKeys, toItem } from '../../../adapters/aws/stores/items.ts';
import { createRecords } from '../../../adapters/aws/stores/records.ts';
import type { Launches } from '../../../core/guard/launches.ts';
import { validatorId } from '../../../core/safety/ids.ts';
import { getScript } from '../../../local/aws/ssm.ts';
import { formatFacts } from '../../../core/guard/installed-facts.ts';
import {
  loadSsmDocument,
  makeEnvironment,
  toScriptResult,
} from '../../integration/documents/document.ts';
import { amber, fencing } from '../../support/core.ts';
import { chainRoot, publicKeys } from '../../support/chains/ethereum.ts';
import {
  boot,
  limitMs,
  machine,
  root,
  setUp,
  sh,
  table,
  tearDown,
  write,
} from './container-machine.ts';

/**
 * The installed guard and the fence against real systemd, podman and docker. Each validator is a
 * container that ignores SIGTERM and appends a signature to a file ten times a second.
 */

const waiting = { timeout: 90_000, interval: 50 };
vi.setConfig({ testTimeout: limitMs });

const asStaker = 'systemd-run --quiet --wait --pipe -p User=staker -p KillMode=process';

beforeAll(async () => {
  await setUp();
  write('image/sign', '#!/bin/sh\nwhile :; do echo >>"/signed/$1"; sleep 0.1; done\n', 0o755);
  await sh(`useradd -m staker; mkdir -m 1777 /signed
    mkdir /image/bin; cp /bin/busybox /image/bin; for name in sh sleep wget; do ln -s busybox /image/bin/$name; done
    tar -C /image -cf /image.tar .
    for runtime in docker podman '${asStaker} podman'; do $runtime import /image.tar localhost/signer; done`);
}, 900_000);

afterAll(tearDown);

interface Scenario {
  /** Lines of `[Service]`. Here and in `script`, NAME stands for the validator. */
  readonly unit: string;
  readonly script?: string;
  readonly launches?: (name: string) => Launches;
  /** The runtime that pauses the container before the stop. */
  readonly pausedBy?: string;
  readonly refusal?: RegExp;
}

const image = '--network none -v /signed:/signed localhost/signer /sign NAME';
const oneshot = 'Type=oneshot\nRemainAfterExit=yes\nExecStart=/home/staker/NAME/start.sh';
const hidden = (runtime: string, options = '') =>
  `name=$(basename "$(dirname "$0")")\n${runtime} run -d ${options} --name "$name" ${image}`;
const always = (runtime: string): Scenario => ({
  unit: `ExecStart=/usr/bin/${runtime} run --restart always --name NAME ${image}`,
});

const scenarios: Record<string, Scenario> = {
  ...Object.fromEntries(
    (['podman', 'docker'] as const).flatMap((runtime): [string, Scenario][] => {
      const unit = `ExecStart=/usr/bin/${runtime} run --rm --name NAME ${image}`;
      return [
        [`${runtime}-slow`, { unit }],
        [`${runtime}-paused`, { unit, pausedBy: runtime }],
        [`${runtime}-always`, always(runtime)],
        [
          `${runtime}-compose`,
          {
            unit: `Type=oneshot\nRemainAfterExit=yes\nWorkingDirectory=/home/staker/NAME
ExecStart=/usr/bin/${runtime}-compose up -d vc`,
            launches: (name) => ({ runtime, composeProject: name, composeService: 'vc' }),
          },
        ],
        [
          `${runtime}-script`,
          { unit: oneshot, script: `${runtime} run -d --restart always --name NAME ${image}` },
        ],
      ];
    }),
  ),
  // The form of unit that quadlet generates, which came after podman 4.3.
  'podman-notify': {
    unit: `Type=notify\nNotifyAccess=all\nDelegate=yes\nKillMode=mixed
ExecStop=/usr/bin/podman rm -v -f -i --cidfile=%t/%N.cid
ExecStopPost=-/usr/bin/podman rm -v -f -i --cidfile=%t/%N.cid
ExecStart=/usr/bin/podman run --name=%N --cidfile=%t/%N.cid --replace --rm --cgroups=split --sdnotify=conmon -d ${image}`,
  },
  'podman-rootless': {
    unit: `User=staker\nExecStart=/usr/bin/podman run --rm --name NAME ${image}`,
  },
  'docker-declared': {
    unit: oneshot,
    script: hidden('docker', '--restart unless-stopped'),
    launches: (container) => ({ runtime: 'docker', container }),
  },
  'docker-hidden': { unit: oneshot, script: hidden('docker'), refusal: /launches/ },
  'podman-fixed-policy': {
    unit: oneshot,
    script: hidden('podman', '--restart always'),
    launches: (container) => ({ runtime: 'podman', container }),
    refusal: /has a restart policy/,
  },
};

const daemonChain = {
  kind: 'systemd',
  healthCommand: ['true'],
  readinessCommand: ['true'],
  watermarkCommand: null,
  stateCheckCommand: null,
};

const define = async (name: string, scenario: Scenario, chain: object = daemonChain) => {
  const expand = (text: string) => text.replaceAll('NAME', name);
  // The installer binds a daemon only if its settings name the guard's key.
  const unit = `[Service]\nEnvironment=KEY_FILE=/run/baton/NAME/key\n${scenario.unit}\n`;
  write(`etc/systemd/system/${name}.service`, expand(unit));
  write(`home/staker/${name}/start.sh`, `#!/bin/sh\n${expand(scenario.script ?? '')}\n`, 0o755);
  const vc = {
    image: 'localhost/signer',
    command: ['/sign', name],
    volumes: ['/signed:/signed'],
    // Podman 4 cannot turn a policy off.
    restart: name.includes('docker') ? 'always' : 'no',
  };
  write(`home/staker/${name}/docker-compose.yml`, JSON.stringify({ services: { vc } }));
  const config = {
    ...{ validator: name, node: amber, region: 'us-east-1', table: 'baton', keyId: 'k' },
    ...{ unit: `${name}.service`, build: 'rig', chain, launches: scenario.launches?.(name) },
    paths: { keyDir: `/run/baton/${name}`, stateDir: `/var/lib/baton/${name}` },
  };
  write(`root/${name}.json`, JSON.stringify(config), 0o600);
  await sh('systemctl daemon-reload');
};
const installer = (name: string, options = `--config /root/${name}.json`) =>
  sh(`sh /share/guard/install.sh --validator ${name} --unit ${name}.service ${options}`);
const removeGuard = (name: string) => sh(`systemctl disable --now baton-guard@${name}`);
const readReport = (name: string) =>
  createRecords(table).readReport(validatorId.parse(name), amber);

const countSignatures = (name: string) =>
  statSync(join(root, 'signed', name), { throwIfNoEntry: false })?.size ?? 0;
const expectSigning = async (name: string) => {
  const before = countSignatures(name);
  await expect.poll(() => countSignatures(name), waiting).toBeGreaterThan(before + 2);
};
const start = async (name: string, { pausedBy }: Scenario) => {
  await sh(`systemctl start ${name}`);
  await expectSigning(name);
  if (pausedBy) await sh(`${pausedBy} pause ${name}`);
};

/** The number of signatures of each validator at the moment of its proof. */
const proven = new Map<string, number>();
const expectSilent = async (name: string, { pausedBy }: Scenario) => {
  proven.set(name, countSignatures(name));
  await sh(`${pausedBy ? `${pausedBy} unpause ${name} || true;` : ''} sleep 1`);
  expect(countSignatures(name)).toBe(proven.get(name));
};

describe.each(Object.entries(scenarios))('%s', (title, scenario) => {
  const { refusal } = scenario;
  const outcome = refusal ? 'refuses' : 'proves the stop, and no signature follows';

  test(`the guard ${outcome}`, async () => {
    const name = `g-${title}`;
    await define(name, scenario);
    expect((await installer(name)).includes('Warning')).toBe(title === 'docker-hidden');
    await expect.poll(() => readReport(name), waiting).toBeDefined();
    await start(name, scenario);
    const lease = fencing({ validator: validatorId.parse(name) });
    const Item = toItem({ pk: itemKeys.lease(name), ...lease });
    await table.client.send(new PutItemCommand({ TableName: table.table, Item }));
    if (refusal) {
      const failures = () =>
        sh(`journalctl -o cat -u baton-guard@${name} | grep 'relinquish failed' || true`);
      await expect.poll(failures, { ...waiting, interval: 500 }).toMatch(refusal);
      expect((await readReport(name))?.relinquished).toBeUndefined();
    } else {
      await expect.poll(async () => (await readReport(name))?.relinquished?.term, waiting).toBe(2);
      await expectSilent(name, scenario);
    }
    await removeGuard(name);
  });

  // Its guard is a process that does nothing, so the fence alone must stop the container.
  test(`the fence ${outcome}`, async () => {
    const name = `f-${title}`;
    await define(name, scenario);
    const facts = formatFacts({ validator: name, unit: `${name}.service`, standbyRuns: false });
    write(`etc/baton/${name}.env`, facts);
    write(
      `usr/lib/systemd/system/baton-guard@${name}.service`,
      '[Service]\nExecStart=/bin/sleep infinity\n',
    );
    await sh(`cp /root/${name}.json /etc/baton; mkdir /etc/systemd/system/${name}.service.d
      sed s/@VALIDATOR@/${name}/ /share/guard/systemd/validator-bound.conf >/etc/systemd/system/${name}.service.d/baton.conf
      install -D /dev/null /run/baton-guard/${name}/ready; systemctl daemon-reload`);
    await start(name, scenario);
    const run = async (document: string) => {
      const ran = await machine.run(
        getScript(loadSsmDocument(document)),
        makeEnvironment(name),
        60_000,
      );
      return toScriptResult(ran.exitCode, ran.stdout).last;
    };
    if (refusal) {
      expect((await run('inspect'))['obstacle']).toMatch(refusal);
      expect((await run('fence'))['reason']).toMatch(refusal);
      return;
    }
    expect((await run('fence'))['reason']).toBeUndefined();
    await expectSilent(name, scenario);
    expect(await run('fence')).toMatchObject({ ok: true });
  });
});

test.each(['podman', 'docker'])(
  'a container of %s ends with a guard that dies and cannot start again',
  async (runtime) => {
    const name = `orphan-${runtime}`;
    const scenario = always(runtime);
    await define(name, scenario);
    await installer(name);
    await start(name, scenario);
    const guard = `baton-guard@${name}`;
    await sh(`mkdir /run/systemd/system/${guard}.service.d
      printf '[Service]\\nRestart=no\\n' >/run/systemd/system/${guard}.service.d/once.conf
      systemctl daemon-reload; systemctl kill --kill-who=main --signal=SIGKILL ${guard}
      until systemctl is-failed ${guard}; do sleep 0.2; done`);
    await expectSilent(name, scenario);
    await removeGuard(name);
  },
);

test('the uninstaller leaves no container, and a later fence still knows its name', async () => {
  const name = 'uninstalled';
  const scenario = scenarios['docker-declared'] as Scenario;
  await define(name, scenario);
  await installer(name);
  await start(name, scenario);
  await installer(name, '--uninstall');
  await expectSilent(name, scenario);
  await sh(`docker start ${name}`);
  const { stdout } = await machine.run(
    getScript(loadSsmDocument('fence')),
    makeEnvironment(name),
    60_000,
  );
  expect(stdout).toContain('"ok":true');
  await expectSilent(name, scenario);
});

test("an Ethereum signer finds the user of its client's container", async () => {
  const name = 'ethereum';
  const scenario = { unit: `ExecStart=/usr/bin/docker run --rm --user 1234 --name NAME ${image}` };
  await define(name, scenario, {
    ...{ kind: 'ethereum', mode: 'signer', publicKeys, genesisValidatorsRoot: chainRoot },
    ...{ beacon: 'http://127.0.0.1:5052', signerPort: 7_450 },
  });
  await installer(name, `--config /root/${name}.json --home /signed`);
  const distress = async () => (await readReport(name))?.distress;
  await expect.poll(distress, waiting).toMatch(/^ValidatorDown: .* was stopped/);
  await start(name, scenario);
  await expect.poll(distress, waiting).toMatch(/the beacon node does not respond/);
  const url = `http://127.0.0.1:7450/api/v1/eth2/sign/${publicKeys[0]}`;
  const requestAs = (uid: number) =>
    sh(`setpriv --reuid ${uid} busybox wget -qO- --post-data {} ${url} 2>&1 || true`);
  expect(await requestAs(1_234)).toMatch(/ 40[04] /);
  expect(await requestAs(4_321)).toContain(' 403 ');
  await removeGuard(name);
});

test('after a power cut, only a container that Baton does not guard signs again', async () => {
  const name = 'powered-off';
  const scenario = always('docker');
  await define(name, scenario);
  await installer(name);
  await start(name, scenario);
  const policy = () => sh(`docker inspect --format '{{.HostConfig.RestartPolicy.Name}}' ${name}`);
  await expect.poll(policy, { ...waiting, interval: 1_000 }).toBe('no');
  await sh(`systemctl disable baton-guard@${name}`);
  // Podman 4 keeps the policy, so this guard must remove the container at boot.
  const kept = 'powered-off-podman';
  await define(kept, always('podman'));
  await installer(kept);
  await start(kept, always('podman'));
  const controls = ['docker', 'podman'].map((runtime) => [runtime, `control-${runtime}`] as const);
  for (const [runtime, control] of controls) {
    await sh(`${runtime} run -d --restart always ${image.replace('NAME', control)}`);
  }
  await machine.powerOff();
  for (const off of [name, kept]) proven.set(off, countSignatures(off));
  await boot();
  for (const [, control] of controls) await expectSigning(control);
  expect(new Map([...proven.keys()].map((key) => [key, countSignatures(key)]))).toEqual(proven);
});
