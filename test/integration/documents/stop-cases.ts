import type { Launches } from '../../../core/guard/launches.ts';
import type { FakeContainer, RuntimeFault } from './fake-runtime.ts';

/** Cases in which a stop is or is not proven. The guard and the fence must agree on every case. */

export interface StopCase {
  /** Lines of the unit's `[Service]`. `~` is a folder with the files below, and a program `signer`. */
  readonly unit: string;
  readonly files?: Readonly<Record<string, string>>;
  readonly launches?: Launches;
  /** Those named `other…` belong to something else, and must keep running. */
  readonly containers?: readonly FakeContainer[];
  readonly fault?: RuntimeFault;
  /** A program that runs in the unit's cgroup. */
  readonly inUnit?: string;
  /** The unit ended in this way before Baton looked at it. */
  readonly ended?: 'kill' | 'stop';
  readonly isActivating?: true;
  /** What an earlier audit recorded. */
  readonly observed?: string;
  /** Part of the reason. Absent when the stop is proven. */
  readonly refusal?: string;
  /** Whether the daily test and the guard's audit warn. By default they do for every refusal. */
  readonly warns?: boolean;
}

const run = 'ExecStart=docker run --rm --name vc -v /run/baton/hub-1:/keys image /bin/sh /sign.sh';
const oneshot = 'Type=oneshot\nRemainAfterExit=yes';
const script = (text: string): Record<string, string> => ({ 'start.sh': `#!/bin/sh\n${text}\n` });
const vc = (state: Partial<FakeContainer> = {}): FakeContainer[] => [
  { name: 'vc', ...state },
  { name: 'other-vc', policy: 'always' },
];
const project: FakeContainer[] = [
  { name: 'eth-vc-1', compose: 'eth/vc', policy: 'unless-stopped' },
  { name: 'eth-vc-2', compose: 'eth/vc', status: 'paused' },
  { name: 'other-vc-1', compose: 'other/vc' },
];
const named: Launches = { runtime: 'docker', container: 'vc' };
const hidden = script('. /etc/vc.env\ndocker run -d --restart always --name "$NAME" image');

const plain: Record<string, StopCase> = {
  'a native program': { unit: 'ExecStart=~/signer run start --home /srv/docker --mode docker' },
  'a native program behind wrappers': { unit: 'ExecStart=/usr/bin/env A=b nice -n 5 ~/signer' },
  'a native program that forks': { unit: 'Type=forking\nKillMode=process\nExecStart=~/signer' },
  'a native program with helpers': {
    unit: 'ExecStartPre=/bin/mkdir -p /x\nExecStartPre=~/signer check\nExecStart=~/signer\nExecStop=/bin/ls',
  },
  'a script that ends in a native program': {
    unit: 'Environment=A=b PATH=~:/bin\nExecStart=~/start.sh',
    files: script('# not docker (yet)\nset -e\nexport LOG=1\nexec signer \\\n  --id "$ID" 2>&1'),
  },
  'a script with a condition': {
    unit: 'ExecStart=~/start.sh',
    files: script(
      '[ "$1" != --version ] || exec echo v1\nexport A=http://b C=$HOST\nexec ~/signer /x.mjs',
    ),
  },
  'systemd-nspawn within the unit': { unit: 'ExecStart=systemd-nspawn --keep-unit -M hub' },
  'a program that a failed upgrade removed': {
    unit: 'ExecStart=~/gone',
    observed: 'right :~/gone',
  },
  'an unknown script, declared to launch processes': {
    unit: 'ExecStart=~/start.sh',
    files: script('exec java $(cat /etc/options)'),
    launches: 'processes',
  },
};

const containers: Record<string, StopCase> = {
  ...Object.fromEntries(
    ['running', 'paused', 'stopping', 'restarting', 'exited', 'new'].map((status) => [
      `a container that is ${status}`,
      { unit: run, containers: vc({ status }) },
    ]),
  ),
  ...Object.fromEntries(
    [
      'docker run --name=vc -it -p80:80 --network host image start --name other-vc',
      'docker container run -d --name vc image',
      'podman start -a vc',
      '/bin/sh -ec "cd /srv && exec docker run --name vc image"',
      'timeout 5m env HOME=/srv docker run --name vc image',
      'sudo docker run --name vc image',
    ].map((command) => [command, { unit: `ExecStart=${command}`, containers: vc() }]),
  ),
  'a restart policy': { unit: run, containers: vc({ policy: 'always' }) },
  'a restart policy of a stopped container': {
    unit: run,
    containers: vc({ policy: 'always', status: 'exited' }),
  },
  'a fixed restart policy of a container that each start creates': {
    unit: run,
    containers: vc({ policy: 'always' }),
    fault: 'cannot-update',
    warns: true,
  },
  'a container that removed itself': { unit: run, observed: 'right vc' },
  'a dead container that podman still lists as running': {
    unit: 'ExecStart=podman run --rm --name vc image',
    containers: vc({ status: 'lost' }),
  },
  'a quadlet': {
    unit: `Type=notify\nExecStop=podman rm -v -f -i --cidfile=/run/vc.cid
ExecStart=podman run --name=vc --cidfile=/run/vc.cid --replace --rm --cgroups=split --sdnotify=conmon -d image`,
    containers: vc(),
  },
  'rootless podman': {
    unit: 'User=staker\nExecStart=podman run --name vc image',
    containers: [
      { name: 'vc', store: 'staker' },
      { name: 'other', store: 'root' },
    ],
  },
  'a daemon that the unit selects': {
    unit: `Environment=DOCKER_HOST=second\n${run}`,
    containers: vc({ store: 'second' }),
  },
  'a container that ExecStartPre starts': {
    unit: 'ExecStartPre=docker pull image\nExecStartPre=docker start vc\nExecStart=docker logs -f vc',
    containers: vc(),
  },
  'a script that names its container': {
    unit: `${oneshot}\nExecStart=~/start.sh`,
    files: script('docker run -d --restart always --name vc -v vc-data:/data image'),
    containers: vc({ policy: 'always' }),
  },
  'an unknown script with a declared container': {
    unit: `${oneshot}\nExecStart=~/start.sh`,
    files: hidden,
    launches: named,
    containers: vc({ policy: 'always' }),
  },
  'a declared container of another user': {
    unit: 'ExecStart=sudo -u staker podman run --name vc image',
    launches: { runtime: 'podman', container: 'vc', user: 'staker' },
    containers: vc({ store: 'staker' }),
  },
  ...Object.fromEntries(
    ['docker compose', 'docker-compose', 'podman compose', 'podman-compose'].map((tool) => [
      `${tool} with a project name`,
      {
        unit: `${oneshot}\nExecStart=${tool} -f /srv/a.yml -p eth up -d\nExecStop=${tool} -p eth down`,
        containers: project,
      },
    ]),
  ),
  'a declared compose service': {
    unit: 'ExecStart=docker compose up vc',
    launches: { runtime: 'docker', composeProject: 'eth', composeService: 'vc' },
    containers: [...project, { name: 'other-beacon', compose: 'eth/beacon' }],
  },
};

const unconfirmed: Record<string, StopCase> = {
  'a daemon that is down': { unit: run, fault: 'daemon-down', refusal: 'does not report' },
  'an inspect that fails': {
    unit: run,
    containers: vc(),
    fault: 'inspect-fails',
    refusal: 'does not report',
  },
  'a container that survives its kill': {
    unit: run,
    containers: vc(),
    fault: 'cannot-kill',
    refusal: '((does|did) not stop|is still running)',
    warns: false,
  },
  'a container whose process runs on another machine': {
    unit: run,
    containers: vc({ status: 'lost' }),
    refusal: '((does|did) not stop|is still running)',
    warns: false,
  },
  'a fixed restart policy of a container that must be kept': {
    unit: 'ExecStart=podman start -a vc',
    containers: vc({ policy: 'always' }),
    fault: 'cannot-update',
    refusal: 'has a restart policy',
  },
  'a misspelled declaration': {
    unit: `${oneshot}\nExecStart=~/start.sh`,
    files: hidden,
    launches: { runtime: 'docker', container: 'v.' },
    containers: vc(),
    refusal: 'was active without a container v.',
  },
  'a misspelled declaration of a unit that is still activating': {
    unit: 'Type=notify\nExecStart=~/start.sh',
    isActivating: true,
    files: hidden,
    launches: { runtime: 'docker', container: 'v.' },
    containers: vc(),
    refusal: 'was active without a container v.',
  },
  'a container whose unit is still activating': {
    unit: `Type=notify\n${run}`,
    isActivating: true,
    containers: vc(),
  },
  'a unit that was edited while its container ran': {
    unit: 'ExecStart=docker run --name new image',
    observed: 'right vc',
    containers: vc(),
    refusal: 'was active without a container new',
  },
  'a unit that was edited and then failed, while its container ran': {
    unit: 'ExecStart=docker run --name new image',
    observed: 'right vc',
    ended: 'kill',
    containers: vc(),
    refusal: 'container vc, which',
  },
  'a unit that was edited and then stopped, while its container ran': {
    unit: `${oneshot}\nExecStart=docker run -d --name new image`,
    observed: 'right vc',
    ended: 'stop',
    containers: vc({ status: 'paused' }),
    refusal: 'container vc, which',
  },
  'a unit that was edited after its container had stopped': {
    unit: 'ExecStart=docker run --name new image',
    observed: 'right vc',
    ended: 'stop',
    containers: vc({ status: 'exited' }),
  },
  'a unit that was edited after its container had died, which podman still lists as running': {
    unit: 'ExecStart=podman run --name new image',
    observed: 'right other',
    ended: 'kill',
    containers: [{ name: 'other', status: 'lost' }],
  },
  'a unit that failed before it created its container': {
    unit: run,
    ended: 'kill',
    containers: [],
  },
  'a declaration that contradicts the unit': {
    unit: 'ExecStart=docker run --name vc-2 image',
    launches: named,
    refusal: 'starts vc-2, not vc',
  },
  'a container that is declared to be processes': {
    unit: 'ExecStart=docker run image',
    launches: 'processes',
    refusal: 'without a container name',
  },
  'a native program that runs a runtime': {
    unit: 'ExecStart=~/signer',
    inUnit: '/usr/bin/docker',
    refusal: 'ran a container runtime',
  },
};

const unknownCommands: Record<string, string> = {
  'docker run --rm image start --name vc': 'without a container name',
  'docker run --name ${NAME} image': 'without a container name',
  'docker $ARGUMENTS': 'without a container name',
  'docker --host tcp://10.0.0.1 run --name vc image': 'without a container name',
  'docker exec vc signer': 'without a container name',
  'docker start vc beacon': 'without a container name',
  'docker compose up': 'without a container name',
  'docker compose -p eth up vc': 'without a container name',
  'podman kube play /srv/vc.yaml': 'without a container name',
  'ctr run image vc': 'without a container name',
  'machinectl start vc': 'without a container name',
  'docker wait vc': 'attaches to a container',
  'env DOCKER_HOST=second docker run --name vc image': 'selects the runtime with a variable',
  'sh -c "docker start a; docker start -a b"': 'starts several containers',
  'sudo -u staker podman run --name vc image': 'runs a container through sudo',
  '~/signer -- docker compose up': 'runs a container through signer',
  'sh -c "curl --unix-socket /run/docker.sock http://x/start"': 'runs a container through curl',
  'systemd-nspawn -M hub': 'without --keep-unit',
  'systemd-run --scope ~/signer': 'runs systemd-run, which may start anything',
  'tmux new -d ~/signer': 'runs tmux, which may start anything',
  'python3 /srv/start.py': 'runs python3, which may start anything',
  '~/signer --lock /run/lock /srv/start.sh': 'runs signer, which may start anything',
  '~/gone': 'which Baton cannot read',
};

const unknownScripts: Record<string, string> = {
  '. /etc/vc.env\nexec ~/signer': 'may start anything',
  '$RUNTIME run -d image': 'may start anything',
  'systemctl start vc\nsleep infinity': 'may start anything',
  '~/signer service start\nsleep infinity': 'beside its main program',
  'exec ~/signer `cat /etc/options`': 'cannot follow',
  'exec ~/start.sh': 'cannot follow',
  [`${'# padding\n'.repeat(900)}docker start vc`]: 'not a short shell script',
};

const unknown: Record<string, StopCase> = {
  ...Object.fromEntries(
    Object.entries(unknownCommands).map(([command, refusal]) => [
      command,
      { unit: `ExecStart=${command}`, refusal },
    ]),
  ),
  ...Object.fromEntries(
    Object.entries(unknownScripts).map(([text, refusal]) => [
      `a script with ${JSON.stringify(text.slice(0, 40))}`,
      { unit: 'ExecStart=/bin/bash ~/start.sh', files: script(text), refusal },
    ]),
  ),
  'a script that hides its container': {
    unit: `${oneshot}\nExecStart=~/start.sh`,
    files: hidden,
    containers: vc(),
    refusal: 'without a container name',
  },
  'a script in another language': {
    unit: 'ExecStart=~/start',
    files: { start: '#!/usr/bin/env python3\n' },
    refusal: 'not a short shell script',
  },
  'a script behind an unknown wrapper': {
    unit: 'ExecStart=~/signer ~/start',
    files: { start: '#!/bin/sh\n' },
    refusal: 'may start anything',
  },
  'a unit that stays active without a process': {
    unit: `${oneshot}\nExecStart=~/signer`,
    refusal: 'stays active without a process',
  },
  'another program in ExecStartPost': {
    unit: 'ExecStart=~/signer\nExecStartPost=/bin/ls',
    refusal: 'beside its main program',
  },
  'a unit that ExecStopPost starts': {
    unit: 'ExecStart=~/signer\nExecStopPost=systemctl start spare',
    refusal: 'may start anything',
  },
  'a login session': { unit: 'PAMName=login\nExecStart=~/signer', refusal: 'login session' },
};

export const stopCases = Object.entries({ ...plain, ...containers, ...unconfirmed, ...unknown });
