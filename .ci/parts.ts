import { systemClock } from '../adapters/os/clock.ts';
import { scenarioNames, scenarios } from '../cli/operations/sandbox/scenarios.ts';
import { controls } from '../test/safety/model/controls.ts';
import { scopes } from '../test/safety/model/scopes.ts';
import { targets } from '../test/safety/mutation/targets.ts';
import { plants } from '../test/safety/sim/active-active/bugs.ts';
import { driverNames, memberModels } from '../test/safety/sim/drivers/models.ts';
import { sampleSeeds } from '../test/safety/sim/drivers/obedient/sample.ts';
import { rowNames, rows, type Row } from '../test/support/life-cycle/rows.ts';
import { networks } from '../test/system/watch/networks.ts';
import {
  allCode,
  files,
  product,
  productData,
  testData,
  testsOf,
  type FileSet,
} from './file-sets.ts';
import type { CiNeed } from './install.ts';
import type { CiJob } from './job.ts';
import type { JobGroup } from './runner.ts';

/** What CI runs, in order. Lists come from the code, so a new scope or drill needs no entry here. */

export interface CiPart extends JobGroup {
  readonly description: string;
  readonly needs: readonly CiNeed[];
  /** Where its imports begin, and what it finds by a computed path. Default: every file. */
  readonly inputs?: readonly FileSet[];
}

const npm = (script: string, args = ''): string =>
  `npm run --silent ${script} -- ${args}`.trimEnd();
const alone = (command: string): CiJob => ({ command, cores: Infinity });
/** It has no time limits, so it yields to the tests that run beside it. */
const explore = (args: string): CiJob => ({ command: `nice ${npm('explore', args)}` });
const sim = (args: string): CiJob => ({ command: npm('sim', args) });

/** A crash exits with 1 too, so the violation must be in the output. */
const simControl = (args: string, violation: RegExp): CiJob => ({
  ...sim(args),
  exitCode: 1,
  output: violation,
});

/** Each day has seeds of its own, which begin with its UTC date. A failure prints its seed. */
const firstSeedOfToday =
  Number(new Date(systemClock.epochMs()).toISOString().slice(2, 10).replaceAll('-', '')) * 1_000;
const simToday = (args: string, offset = 0): CiJob => ({
  ...sim(`${args} --from ${firstSeedOfToday + offset}`),
  verdicts: ['safety', 'liveness'],
});

const signedTwice = 3;

/** A loaded machine may miss a drill's time limits once. Two signatures get no second attempt. */
const drill = (args: string, exitCode = 0): CiJob => ({
  command: npm('drill', args),
  exitCode,
  retry: (code) => (code === signedTwice ? null : npm('drill', args)),
});

/** A signature below the floor, after a fence or unreadable; a dead validator seen signing. */
const ethereumViolation = /"(belowFloor|afterReturn|unknown)":[1-9]|"dead":\{[^}]*"signing"/;

/** Missed votes may be due to load, so the second attempt has longer slots. It must pass. */
const ethereum: CiJob = {
  ...alone(npm('chains:ethereum', '--slot-seconds 3')),
  retry: (code, output) =>
    code === signedTwice || ethereumViolation.test(output)
      ? null
      : npm('chains:ethereum', '--slot-seconds 5'),
};

/** On a loaded machine the keys really miss duties, so the second attempt has longer slots. */
const ethereumWatch: CiJob = {
  ...alone(npm('chains:ethereum-watch', '--slot-seconds 3')),
  retry: (code) => (code === 1 ? npm('chains:ethereum-watch', '--slot-seconds 5') : null),
};

const rigNeeds: readonly CiNeed[] = [
  'systemd-container',
  'debootstrap',
  'iproute2',
  'iptables',
  'e2fsprogs',
  'rootfs',
];

const cargoNeeds: readonly CiNeed[] = [
  'libclang-dev',
  'libprotobuf-dev',
  'libssl-dev',
  'maven',
  'pkg-config',
  'protobuf-compiler',
  'unzip',
];

const clientNeeds: Readonly<Record<Row['chain'], readonly CiNeed[]>> = {
  cometbft: ['cometbft'],
  ethereum: ['prysm'],
  solana: [...cargoNeeds, 'libudev-dev', 'agave'],
  near: [],
  polkadot: [...cargoNeeds, 'polkadot'],
  lightning: ['lnd'],
};

const simInputs = [files('test/safety/sim/run.ts'), productData];
const adviceInputs = [...simInputs, files('test/safety/sim/drivers/obedient/run.ts')];
const testInputs = (...projects: string[]): FileSet[] => [
  ...testsOf(...projects),
  product,
  testData,
];
/** The rig and the real clients start many of their programs by a computed path. */
const systemInputs = [files('test/system/{rig,clients,chains,ethereum}/**'), product, testData];
const clientInputs = [...systemInputs, { include: ['test/system/chains/*.test.ts'] }];
const rigInputs = (...tests: string[]): FileSet[] => [
  { include: tests.map((name) => `test/system/rig/${name}.rig.test.ts`) },
  ...systemInputs,
];

const handOverInputs = [
  { include: ['test/system/rig/hand-over-cases.rig.test.ts'] },
  files('test/system/rig/hand-over/**'),
  product,
  testData,
];

const localstackNeeds: readonly CiNeed[] = [
  'iproute2',
  'maven',
  'openjdk-25-jre-headless',
  'localstack',
];

/** It installs ruff itself, because a part that needs a cache waits for all of them. */
const lintPython: CiJob = {
  command: [
    'python3 -m venv .cache/ruff',
    '.cache/ruff/bin/python -m pip install --quiet --disable-pip-version-check ruff==0.17.8',
    '.cache/ruff/bin/ruff check',
    '.cache/ruff/bin/ruff format --check',
  ].join(' && '),
};

export const defaultParts: readonly CiPart[] = [
  {
    name: 'lint',
    description:
      'oxlint, the import rules, prettier, shellcheck, ruff and actionlint, on source and tests',
    needs: ['python3-venv', 'shellcheck'],
    inputs: [allCode],
    jobs: [
      { command: npm('lint') },
      { command: "git ls-files -z -- .ci/run '*.sh' | xargs -0 shellcheck" },
      lintPython,
      { command: 'go run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12' },
    ],
  },
  {
    name: 'types',
    description:
      'the types of the source, for Node 26, and of the guard and the functions for Node 22',
    needs: [],
    inputs: [allCode],
    jobs: [{ command: npm('types') }, { command: npm('types:node22') }],
  },
  {
    name: 'sim',
    description:
      '300 simulator seeds, 150 operator runs and 13 on shared machines; 50 seeds of active-active, and its controls; 2 seeds of each driver; 20 of paging; routine changes; 7 runs with old files; the life cycle of each set-up',
    needs: [],
    inputs: [
      ...simInputs,
      { include: ['test/safety/sim/drivers/{life-cycle,changes,members}.slow.test.ts'] },
    ],
    jobs: [
      {
        command: 'vitest run --project long life-cycle drivers/changes drivers/members',
        vitest: true,
      },
      ...[1, 101, 201].map((from) => sim(`--seeds 100 --from ${from}`)),
      sim('--machines'),
      sim('--driver all --seeds 2'),
      sim('--paging --seeds 20'),
      sim('--old-files --driver cometbft --seeds 4'),
      sim('--old-files --driver ethereum-signer,ethereum-keymanager,near --seeds 1'),
      sim('--old-files --driver cometbft-active-active --seeds 3'),
      sim('--old-files --driver ethereum-active-active --seeds 1'),
      sim('--gate --seeds 50'),
      ...Object.keys(plants).map((plant) =>
        simControl(`--gate --seeds 5 --plant ${plant}`, /^Violated: two signatures/m),
      ),
    ],
  },
  {
    name: 'advice',
    description: `${sampleSeeds} runs of the obedient operator, which meet every set-up`,
    needs: [],
    inputs: adviceInputs,
    jobs: [0, 1].map((half) =>
      sim(`--obedient --seeds ${sampleSeeds / 2} --from ${1 + (half * sampleSeeds) / 2}`),
    ),
  },
  {
    name: 'fuzz',
    description: '2,000 inputs for each parser',
    needs: [],
    inputs: [files('test/safety/fuzz/**'), product, testData],
    jobs: [{ command: npm('fuzz', '--inputs 2000') }],
  },
  {
    name: 'test',
    description: 'the unit tests and one simulated failover',
    needs: ['systemd'],
    inputs: testInputs('unit', 'failover'),
    jobs: [{ ...alone('npm test --'), vitest: true }],
  },
  {
    name: 'integration',
    description: 'the tests across folders, against local services',
    needs: ['systemd'],
    inputs: testInputs('integration', 'isolated'),
    jobs: [{ ...alone(npm('test:integration')), vitest: true }],
  },
  {
    name: 'slow',
    description: 'the tests that need Java, CometBFT or many seconds',
    needs: [
      'openjdk-25-jre-headless',
      'openssh-client',
      'openssh-server',
      'shellcheck',
      'cometbft',
    ],
    inputs: testInputs('slow'),
    // These tests often wait, so three workers leave a core for the parts below.
    jobs: [{ command: 'vitest run --project slow --maxWorkers 3', vitest: true }],
  },
  {
    name: 'manual',
    description: "the manual's links, tables and commands, and the repository's conventions",
    needs: [],
    jobs: [{ command: npm('test:manual'), vitest: true }],
  },
  {
    name: 'drill',
    description: "the README's drill",
    needs: [],
    inputs: [product],
    jobs: [drill('')],
  },
  {
    name: 'hand-over',
    description: 'a sample of the interrupted hand-overs on real systemd',
    needs: [...rigNeeds, 'cometbft'],
    inputs: handOverInputs,
    jobs: [
      { command: `env BATON_RIG_SAMPLE=1 ${npm('test:rig', 'hand-over-cases')}`, vitest: true },
    ],
  },
  {
    name: 'replay',
    description: "the workflow's test executions on LocalStack's engine, and planted differences",
    needs: localstackNeeds,
    inputs: [
      { include: ['test/infra/localstack/{replay.slow.test.ts,*.py,*.txt}', 'test/infra/asl/**'] },
      files('test/support/{quiet-log,stack-traces}.ts'),
      productData,
    ],
    jobs: [{ command: 'vitest run --project localstack replay.slow', vitest: true }],
  },
  // Its many short jobs fill the cores while the parts above finish.
  {
    name: 'explore',
    description: 'every scope and control of the explorer',
    needs: [],
    inputs: [files('test/safety/model/explore.ts')],
    jobs: [
      ...scopes.map(({ name }) => explore(`--scope ${name}`)),
      ...controls.map(({ name }) => explore(`--control ${name}`)),
    ],
  },
  {
    name: 'tarball',
    description: 'the tarball on the oldest Node: drill, watch and local, outside the checkout',
    needs: [],
    inputs: [{ include: ['test/infra/package/oldest-node.package.test.ts'] }, product],
    // Alone, because it replaces dist/package, which other parts may be running.
    jobs: [{ ...alone(npm('test:package', 'oldest-node')), vitest: true }],
  },
];

export const fullParts: readonly CiPart[] = [
  {
    name: 'deploy',
    description: 'sam validate --lint and sam build; the permissions and the built functions',
    needs: ['python3-venv', 'shellcheck', 'systemd', 'venv'],
    jobs: [{ command: npm('check:deploy') }],
  },
  {
    name: 'localstack',
    description: 'the ejected stack and its self-test on LocalStack',
    needs: localstackNeeds,
    inputs: testInputs('localstack'),
    jobs: [{ ...alone('vitest run --project localstack deployment.slow'), vitest: true }],
  },
  {
    name: 'rig',
    description: 'one failover on real systemd and CometBFT, and its control',
    needs: [...rigNeeds, 'cometbft'],
    inputs: systemInputs,
    jobs: [{ command: npm('rig', "--only 'validator dies'"), output: /"controlsFired":1,/ }],
  },
  {
    name: 'long',
    description:
      'the long scenarios of the simulator, drills, chains, accounts, recovery and released guards',
    needs: ['cometbft'],
    inputs: testInputs('long'),
    jobs: [{ ...alone('vitest run --project long'), vitest: true }],
  },
  {
    name: 'fleet',
    description: "drains and returns of the tutorial's 12 validators on the local cloud",
    needs: [],
    inputs: testInputs('fleet'),
    jobs: [{ ...alone('vitest run --project fleet'), vitest: true }],
  },
  {
    name: 'seeds',
    description: "1,000 of today's simulator seeds, 500 operator runs and 100 of active-active",
    needs: [],
    inputs: simInputs,
    jobs: [
      ...[0, 250, 500, 750].map((offset) => simToday('--seeds 250', offset)),
      simToday('--gate --seeds 100'),
    ],
  },
  {
    name: 'machines',
    description: "90 of today's seeds of drains, lost machines and capacities",
    needs: [],
    inputs: simInputs,
    jobs: [0, 45].map((offset) => simToday('--machines --seeds 45', offset)),
  },
  {
    name: 'drivers',
    description: "200 of today's seeds of each driver against slow clients, and 20 with old files",
    needs: [],
    inputs: simInputs,
    jobs: [
      ...driverNames.map((name) => simToday(`--driver ${name} --seeds 200`)),
      ...[...driverNames, ...Object.keys(memberModels)].map((name) =>
        simToday(`--old-files --driver ${name} --seeds 20`),
      ),
    ],
  },
  {
    name: 'advice-seeds',
    description: "2,000 of today's seeds of the obedient operator",
    needs: [],
    inputs: adviceInputs,
    jobs: [0, 500, 1_000, 1_500].map((offset) => simToday('--obedient --seeds 500', offset)),
  },
  {
    name: 'year',
    description: 'a simulated year of drains, changes, outages and decay, and its control',
    needs: [],
    inputs: [files('test/safety/sim/year/run.ts'), productData],
    jobs: [
      { command: npm('sim:year') },
      {
        command: npm('sim:year', '--without-notices'),
        exitCode: 1,
        output: /^Violated: .*an old cause was unreported/m,
      },
    ],
  },
  {
    name: 'watch-days',
    description: 'a simulated day of each chain at mainnet size, with flaky endpoints and restarts',
    needs: [],
    inputs: [files('test/system/watch/run.ts'), productData],
    jobs: Object.keys(networks).map((name) => ({ command: npm('sim:watch', `--only ${name}`) })),
  },
  {
    name: 'bundles',
    description: 'the bundles of the functions and the guard',
    needs: [],
    inputs: [product],
    jobs: [alone(npm('bundle')), alone(npm('bundle:guard'))],
  },
  {
    name: 'rig-tests',
    description: 'the installer, documents, commands and guides on real systemd',
    needs: [
      ...rigNeeds,
      'python3-venv',
      'venv',
      'age',
      'openssh-client',
      'xfsprogs',
      'cometbft',
      'gaiad',
      'tmkms',
    ],
    inputs: [...rigInputs('*'), { include: ['docs/{guides,operations,reference}/*'] }],
    jobs: [
      {
        command: npm('test:rig', "--exclude '**/{hand-over-cases,agave,set-ups}.*'"),
        vitest: true,
      },
    ],
  },
  ...rowNames.map((row): CiPart => ({
    name: `life-${row}`,
    description: 'the life cycle of this set-up on real systemd',
    needs: [
      ...rigNeeds,
      'python3-venv',
      'venv',
      'age',
      'openssh-client',
      ...clientNeeds[rows[row].chain],
    ],
    inputs: rigInputs('set-ups'),
    jobs: [{ ...alone(`env BATON_ROW=${row} ${npm('test:rig', 'set-ups')}`), vitest: true }],
  })),
  {
    name: 'hand-overs',
    description: 'interrupted hand-overs of every chain and mode on real systemd',
    needs: [...rigNeeds, 'cometbft'],
    inputs: handOverInputs,
    jobs: [{ ...alone(npm('test:rig', 'hand-over-cases')), vitest: true }],
  },
  {
    name: 'agave',
    description: 'moves, faults and a cluster restart of real Solana validators on real systemd',
    needs: [...rigNeeds, ...clientNeeds.solana],
    inputs: rigInputs('agave'),
    jobs: [{ ...alone(npm('test:rig', 'agave.rig')), vitest: true }],
  },
  {
    name: 'package',
    description: 'the package from a tarball and a git URL, and two builds of one commit',
    needs: ['zsh', 'fish'],
    jobs: [{ ...alone(npm('test:package')), vitest: true }],
  },
  {
    name: 'rig-scenarios',
    description: 'every rig scenario and its control',
    needs: [...rigNeeds, 'cometbft'],
    inputs: systemInputs,
    jobs: [alone(npm('rig'))],
  },
  {
    name: 'browser',
    description: "the pages in Chromium, and the manual's screenshots",
    needs: ['chromium'],
    jobs: [
      { ...alone(npm('test:browser')), vitest: true },
      alone(npm('pictures', '--out .cache/ci/screens')),
    ],
  },
  {
    name: 'prometheus',
    description: 'the metrics, rules and dashboard, with real Prometheus and Alertmanager',
    needs: ['prometheus', 'prometheus-alertmanager', 'cometbft'],
    inputs: testInputs('prometheus'),
    jobs: [{ ...alone(npm('test:prometheus')), vitest: true }],
  },
  {
    name: 'redfish',
    description: 'the Redfish switch against the emulator of sushy-tools',
    needs: ['python3-venv'],
    inputs: [...testsOf('redfish'), files('test/system/redfish/*')],
    jobs: [{ command: 'vitest run --project redfish', vitest: true }],
  },
  {
    name: 'drills',
    description: 'every drill, six of them on CometBFT, and their controls',
    needs: ['cometbft'],
    inputs: [product],
    jobs: [
      ...scenarioNames.map((name) =>
        drill(
          `--chain ${scenarios[name].needsGuardSigner ? 'cometbft' : 'ticker'} --scenario ${name}`,
        ),
      ),
      ...['crash', 'unfenceable', 'needed'].map((name) =>
        drill(`--chain cometbft --scenario ${name}`),
      ),
      drill('--no-guard', signedTwice),
      drill('--chain cometbft --no-guard', signedTwice),
    ],
  },
  {
    name: 'drain-chain',
    description: 'a drain of three validators on real CometBFT, which must miss no block',
    needs: ['cometbft'],
    inputs: [files('bench/chain/drain.ts'), product],
    jobs: [alone(npm('bench:drain-chain', '--commit-ms 5000'))],
  },
  {
    name: 'clients',
    description:
      'real CometBFT, Cosmos SDK and Ethereum clients; simulated Solana, NEAR and Polkadot',
    needs: ['cometbft', 'prysm'],
    inputs: clientInputs,
    jobs: [
      ethereum,
      alone(npm('chains:ethereum', '--long --slot-seconds 4')),
      alone(npm('chains:ethereum', '--moves --slot-seconds 4')),
      ethereumWatch,
      { command: npm('clients', '--quick --only cometbft') },
      alone(npm('clients', '--only cosmos')),
      { command: npm('chains', '--only solana,near,polkadot') },
    ],
  },
];

/** These run only when they are named, usually after a change to their own code. */
export const requestParts: readonly CiPart[] = [
  {
    name: 'reworded',
    description: 'the unit and integration tests with reworded messages',
    needs: ['systemd'],
    jobs: [{ ...alone(npm('test:reworded')), vitest: true }],
  },
  {
    name: 'planted',
    description: 'every planted bug',
    needs: [],
    jobs: [alone(npm('planted'))],
  },
  {
    name: 'mutate',
    description: 'every target of mutation testing, without static mutants',
    needs: [],
    jobs: targets.map(({ name }) => alone(npm('mutate', `--only ${name} --without-static`))),
  },
  {
    name: 'versions',
    description: 'every version of each client in docs/reference/clients.md',
    needs: ['cometbft', 'prysm', 'lnd', ...clientNeeds.solana, 'jq'],
    inputs: clientInputs,
    jobs: [alone(npm('clients', '--slot-seconds 4'))],
  },
  {
    name: 'bench',
    description: 'the short form of each benchmark',
    needs: [...rigNeeds, 'cometbft'],
    jobs: [
      { command: npm('bench:drain', '--runs 1') },
      alone(npm('bench:gate-chain', '--quick')),
      alone(npm('bench:gate-chain', '--quick --kms')),
      alone(npm('bench:gate-chain', '--control')),
      alone(npm('bench:gate', '--quick')),
      alone(npm('bench:votes', '--quick')),
      alone(npm('bench:age', '--moves 30')),
      alone(npm('bench:lambda', '--runs 4 --check')),
      alone(npm('bench:history', '--days 2')),
      alone(npm('bench:guard', '--quick')),
      alone(npm('bench:status')),
      alone(npm('bench:keys')),
      alone(npm('bench:survey')),
      alone(npm('bench:capacity', '--only slow,fast,many')),
      alone(npm('bench:uptime', '--quick')),
      alone(npm('bench:uptime', '--rented --only holder/lost')),
      alone(npm('bench:uptime', '--life-cycle')),
      alone(npm('bench:watch', '--quick')),
      {
        ...alone(npm('bench:failover', '--quick --only baton,pacemaker --scenarios crash')),
        output: /"skipped":\{\}/,
      },
    ],
  },
];

export const allParts = [...defaultParts, ...fullParts, ...requestParts];
