import { execFileSync } from 'node:child_process';
import { appendFileSync, cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { build } from 'esbuild';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { parseDocument, parse, stringify } from 'yaml';
import { cloudContext } from '../../../cli/operations/sandbox/context.ts';
import { aliasedFunctions } from '../../../adapters/aws/deployment/stable-alias.ts';
import { cliJson } from '../../../cli/program/json.ts';
import { validatorId } from '../../../core/safety/ids.ts';
import { homeSite } from '../../../local/aws/sites.ts';
import { operatorArns } from '../../../local/cloud.ts';
import { type TickerView, createTickerView } from '../../../cli/operations/sandbox/chain-ticker.ts';
import { createSilentOutput } from '../../../cli/operations/sandbox/enrol.ts';
import { until } from '../../../local/until.ts';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { samBucket } from '../../integration/accounts/cloudformation.ts';
import { otherAccount } from '../../integration/accounts/empty-account.ts';
import { answerPrompt, type Typing } from '../../integration/accounts/terminal.ts';
import { root } from '../../repo/docs/extract-commands.ts';
import { releasedTree } from '../../released/tree.ts';
import { Guide } from '../../support/guide.ts';
import { Workstation } from './workstation.ts';

/**
 * A deployment without stages, as the first releases did it, then upgrades and removal, with
 * interruptions. amber is an EC2 instance at the home site, without a role. birch is bare metal in
 * another account and Region, without Node. The tests run in order.
 */
vi.setConfig({ testTimeout: 600_000 });

const hub = validatorId.parse('hub-1');
const ids = {
  amber: 'i-0a11ce0000000001',
  birch: 'mi-0b0b0000000000002',
  cedar: 'i-0ceda00000000003',
};
type Name = keyof typeof ids;
const station = new Workstation();
const { dir, cwd, jobs } = station;
const addNodes = 'baton node add amber birch';
let aws: Workstation['aws'];
let chain: TickerView;
let broken = false;

const must = station.must.bind(station);
const on = station.on.bind(station);
const parseLastLine = (output: string): unknown =>
  JSON.parse(output.trim().split('\n').at(-1) ?? '');
const reader = () =>
  cloudContext(
    aws.cloud,
    operatorArns.approver,
    createSilentOutput(() => undefined),
  );
const parameters = () =>
  aws.cloudFormation.live().find(({ stack }) => stack === 'baton')?.parameters;
const yes: Typing = { answer: (line) => (line.endsWith('[y/N] ') ? 'y' : undefined) };
const killedAt = (job: string): Typing => {
  jobs.length = 0;
  return { killWhen: () => jobs.includes(job) };
};

/** A second operator approves the command's request. */
const approved = async (pending: Promise<string>): Promise<string> => {
  const { approvals } = reader();
  const approving = async () => {
    const { planHash } = await until(clock, 280_000, 'a question', () =>
      approvals.waiting(hub).then((open) => open?.state === 'pending' && open),
    );
    await must(`baton approve hub-1 --plan ${planHash.slice(0, 12)} --profile approver`, yes);
  };
  return (await Promise.all([pending, approving()]))[0];
};

const untilSigned = async (): Promise<void> => {
  const head = await chain.view.head();
  await until(clock, 30_000, 'a signature', () => chain.view.firstSignedAbove(head));
};

const tickEnv = (node = '$(uname -n)') =>
  `export TICK_URL=${chain.url} TICK_NODE=${node} TICK_KEY_DIR=/run/baton/hub-1 TICK_DIR=/var/lib/tick`;
/** Without `$(…)`, so that Baton can read what it launches. */
const client = (version: string): string =>
  `#!/bin/sh\n[ "$1" != --version ] || exec echo tickd v${version}\n${tickEnv('$HOST')}\nexec /opt/runtime /opt/tick/tickd.mjs\n`;

/** Boots a machine with the chain's node and without Baton. */
const boot = async (name: Name): Promise<void> => {
  const binds = [
    `${dir}/tick:/opt/tick`,
    `${process.execPath}:/opt/runtime`,
    ...(name !== 'birch' ? [`${process.execPath}:/usr/bin/node`] : []),
  ];
  await station.boot(name, ids[name], binds);
  await on(
    name,
    `mkdir /var/lib/tick; cd /usr/local/bin; echo '${client('1.9.0')}' >tickd
    echo '#!/bin/sh\n${tickEnv()}\nexec /opt/runtime /opt/tick/tickctl.mjs "$1"' >tickctl; chmod 755 tickd tickctl
    echo '[Service]\nEnvironment=HOST=%H\nExecStart=/usr/local/bin/tickd' >/usr/lib/systemd/system/tickd.service; systemctl daemon-reload`,
  );
};

beforeAll(async () => {
  await station.open();
  mkdirSync(join(dir, 'tick'));
  await must('baton eject .');
  await station.startAccount();
  ({ aws } = station);
  chain = await createTickerView(clock);
  await build({
    entryPoints: [join(root, 'local/ticker/tickd.ts')],
    outfile: join(dir, 'tick/tickd.mjs'),
    bundle: true,
    platform: 'node',
    format: 'esm',
  });
  cpSync(join(root, 'local/ticker/tickctl.mjs'), join(dir, 'tick/tickctl.mjs'));
  await Promise.all([boot('amber'), boot('birch')]);
  aws.inventory.records.set(ids.amber, homeSite);
  aws.inventory.restartsAgent.add(ids.amber);
}, 900_000);

beforeEach(({ onTestFailed }) => {
  if (broken) throw new Error('an earlier step failed');
  onTestFailed(async () => {
    broken = true;
    await station.dump();
  });
});

afterAll(async () => {
  await Promise.all([station.close(), chain.view.close()]);
}, 60_000);

test('sam deploy --guided creates the stack, and no later deploy switches failovers off', async () => {
  const answer = (line: string) => {
    if (!line.endsWith(']: ')) return undefined;
    if (line.includes('Parameter DryRun')) return 'false';
    return /Is this okay|Deploy this changeset/.test(line) ? 'y' : '';
  };
  await must('sam deploy --guided', { answer });
  expect(parameters()).toMatchObject({ DryRun: 'false', ApprovalRequired: 'true' });
  await must(
    'sam deploy --no-confirm-changeset --parameter-overrides LogRetentionDays=30 --save-params',
  );
  await must('sam deploy --no-confirm-changeset');
  expect(parameters()).toMatchObject({ DryRun: 'false', LogRetentionDays: '30' });
  expect(aws.cloudFormation.live()).toHaveLength(1);
});

test('init asks for no role, and node add needs credentials and a confirmation', async () => {
  const { config, vantages } = chain.view;
  const answers = {
    'Network or kind': 'systemd',
    'URL path, on each vantage': String(config['progressPath']),
    'JSON pointer': String(config['progressPointer']),
    'URL path of the JSON': String(config['headPath']),
    'Id of the validator': 'hub-1',
    'First RPC endpoint': vantages[0]?.url ?? '',
    'Second RPC endpoint': vantages[1]?.url ?? '',
    'Names of the nodes': 'amber birch',
    'Instance id of amber': ids.amber,
    'Region of birch': `${otherAccount}/eu-west-1`,
    'Unit on the nodes': 'tickd',
    'Command that prints': '/usr/local/bin/tickctl health',
    'Command that exits': '/usr/local/bin/tickctl ready',
    'Change the custody': 'n',
  };
  const answer = (line: string) => {
    // Both pointers have the same prompt.
    if (line.startsWith('URL path of the JSON')) answers['JSON pointer'] = '/height';
    return answerPrompt(line, answers);
  };
  expect(await must('baton init', { answer })).toContain('baton node add amber birch');
  expect(await must('baton plan validators.yaml', {}, 2)).toContain('baton node add --all');
  // The ticker makes several blocks a second, and the machines' disks are small.
  const document = parseDocument(readFileSync(join(cwd, 'validators.yaml'), 'utf8'));
  document.setIn(['validators', 0, 'policy', 'maxLag'], 1_000);
  document.setIn(['validators', 0, 'policy', 'minDiskFreeBytes'], 1);
  document.setIn(['validators', 0, 'timing', 'quarantineMs'], 1_000);
  writeFileSync(join(cwd, 'validators.yaml'), String(document));
  expect(await must(addNodes, {}, 2)).toContain(`no credentials for account ${otherAccount}`);
  expect(await must(`${addNodes} --profiles other`, {}, 4)).toContain('not confirmed');
  expect(aws.cloudFormation.live()).toHaveLength(1);
});

test('node add resumes after a failed stack, a damaged download, a kill and a registration', async () => {
  const add = `${addNodes} --profiles other`;
  aws.cloudFormation.failing = 'baton-node-';
  expect(await must(add, yes, 6)).toContain('RolesPerAccount');
  aws.s3.faults.corrupts = true;
  expect(await must(add, yes, 6)).toContain('another checksum');
  expect(await on('amber', 'ls /opt/baton')).toBe('');
  aws.s3.faults.corrupts = false;

  const stale = await must('baton node add birch --profiles other --yes', {}, 10);
  const fresh = await must('baton node add birch --profiles other --yes', {}, 10);
  expect(() => aws.inventory.register(stale, ids.birch)).toThrow('InvalidActivation');
  aws.inventory.register(fresh, ids.birch);

  await must(`${add} --yes`, killedAt('amber guard'), null);
  expect(
    cliJson.node.parse(parseLastLine(await must(`${add} --yes --json`))).nodes.map(({ id }) => id),
  ).toEqual([ids.amber, ids.birch]);
  expect(jobs.filter((job) => job.endsWith('guard'))).toEqual(['amber guard', 'birch guard']);
  expect([...aws.inventory.records.values()].map(({ tag }) => tag)).toEqual(['baton', 'baton']);
  expect(readFileSync(join(cwd, 'validators.yaml'), 'utf8')).toContain(
    '# the node that signs today',
  );
});

test('a custodian hands the key over, and the first drill moves it to the other account', async () => {
  writeFileSync(join(cwd, 'priv_validator_key.json'), chain.view.keyFile);
  const recipient = await identityToRecipient(await generateIdentity());
  await must(
    `baton seal hub-1 --key-file priv_validator_key.json --recovery ${recipient} --profile custodian`,
  );
  await must('baton apply validators.yaml --profile custodian', {
    answer: (line) =>
      line.endsWith('can sign? ')
        ? 'This key was made for the test a moment ago.'
        : yes.answer?.(line),
  });
  await until(clock, 90_000, 'a signature', () => chain.view.firstSignedAbove(0));
  expect(
    await approved(
      must('baton switchover hub-1 --to birch --reason "first drill" --profile requester'),
    ),
  ).toContain('Done:');
  expect(await reader().lease.read(hub)).toMatchObject({ holder: ids.birch });
});

/** As it was before the upgrade split it. */
let completeGuardFile = '';

test('an interrupted upgrade gives a canary the new guard and client, and then the whole fleet gets the functions', async () => {
  completeGuardFile = readFileSync(join(cwd, 'guards/amber/hub-1.json'), 'utf8');
  appendFileSync(join(cwd, 'guard', 'VERSION'), 'note=two\n');
  execFileSync(
    'sh',
    ['-c', 'sha256sum $(cut -c 67- SHA256SUMS) >../sums && mv ../sums SHA256SUMS'],
    { cwd: join(cwd, 'guard') },
  );
  writeFileSync(join(cwd, 'tickd'), client('1.10.0'));
  // What the first release left in samconfig.toml.
  writeFileSync(
    join(cwd, 'samconfig.toml'),
    readFileSync(join(cwd, 'samconfig.toml'), 'utf8').replace(
      /^parameter_overrides = (\[[^\]]*\]|.*)/m,
      'parameter_overrides = "DryRun=true"',
    ),
  );
  const upgrade =
    'baton upgrade hub-1 --canary --profiles other --client-path /usr/local/bin/tickd --client-binary tickd --yes --json';
  await must(upgrade, killedAt('amber guard'), null);
  expect([...aws.aliases]).toEqual(aliasedFunctions.map((name) => `baton-${name}`));
  aws.aliases.clear();

  const { validators } = cliJson.upgrade.parse(parseLastLine(await approved(must(upgrade))));
  expect(validators).toEqual([{ validator: hub, upgraded: ['amber', 'birch'], movedTo: 'amber' }]);
  expect(jobs.filter((job) => /guard|client/.test(job))).toEqual([
    'amber guard',
    'amber client',
    'birch guard',
    'birch client',
  ]);
  expect(aws.aliases.size, 'untried code became stable').toBe(0);
  for (const name of ['amber', 'birch'] as const) {
    expect(
      await on(name, 'tail -n 1 /opt/baton/hub-1/current/VERSION; /usr/local/bin/tickd --version'),
    ).toBe('note=two\ntickd v1.10.0');
  }
  expect(parameters()).toMatchObject({ DryRun: 'false', CanaryValidators: 'hub-1' });
  for (const name of ['amber', 'birch']) {
    expect(JSON.parse(readFileSync(join(cwd, `guards/${name}/hub-1.json`), 'utf8'))).toEqual({});
  }
  expect(await must('baton upgrade --profiles other --yes')).toContain('hub-1: up to date');
  expect(parameters()).toMatchObject({ DryRun: 'false', CanaryValidators: 'none' });
});

test("an upgrade of the client keeps an operator's file that has the name of its mark", async () => {
  const file = '/opt/baton/hub-1/client';
  await on('birch', `mv ${file} /root/mark; echo secret >${file}`);
  const output = await must(
    'baton upgrade hub-1 --skip-stack --profiles other --client-path /usr/local/bin/tickd --client-binary tickd --yes',
    {},
    6,
  );
  expect(output).toContain(file);
  expect(await on('birch', `cat ${file}; mv /root/mark ${file}`)).toBe('secret');
});

test('an older client from a package reaches the standby, and nothing moves onto it', async () => {
  await on(
    'birch',
    `mkdir -p /repo/p/DEBIAN /repo/p/usr/local/bin; cd /repo; echo '${client('1.2.0')}' >p/usr/local/bin/tickd; chmod 755 p/usr/local/bin/tickd
    echo 'Package: tickd\nVersion: 1.2.0\nArchitecture: all\nMaintainer: nobody\nDescription: ticks' >p/DEBIAN/control; dpkg-deb -b p t.deb
    { cat p/DEBIAN/control; echo "Filename: ./t.deb\nSize: $(stat -c %s t.deb)\nSHA256: $(sha256sum t.deb | cut -c -64)"; } >Packages
    echo 'deb [trusted=yes] file:/repo ./' >/etc/apt/sources.list`,
  );
  const output = await must(
    'baton upgrade hub-1 --skip-stack --profiles other --client-path /usr/local/bin/tickd --client-package tickd=1.2.0 --yes',
    {},
    6,
  );
  expect(output).toContain('birch has client 1.2.0, and the holder 1.10.0');
  expect(await reader().lease.read(hub)).toMatchObject({ holder: ids.amber, term: 3 });
});

test('node remove spares the holder, and resumes after a kill', async () => {
  expect(await must('baton node remove amber --yes', {}, 4)).toContain('is the holder');
  await must('baton node remove birch --profiles other --yes', killedAt('birch uninstall'), null);
  await must('baton node remove birch --profiles other --yes');
  expect(await must('baton plan validators.yaml')).toContain('Nothing to do.');
  await untilSigned();
});

test("the manual's four commands and one approval replace the holder's machine", async () => {
  await boot('cedar');
  aws.inventory.records.set(ids.cedar, homeSite);
  aws.inventory.restartsAgent.add(ids.cedar);
  const document = parseDocument(readFileSync(join(cwd, 'validators.yaml'), 'utf8'));
  document.addIn(['validators', 0, 'nodes'], { name: 'cedar', id: ids.cedar });
  writeFileSync(join(cwd, 'validators.yaml'), String(document));

  const { commands } = Guide.read('docs/operations/machines.md').step('Replace a machine');
  expect(commands).toHaveLength(4);
  for (const command of commands) {
    const running = must(command, yes);
    await (command.startsWith('baton drain') ? approved(running) : running);
  }
  await untilSigned();
  expect(await reader().lease.read(hub)).toMatchObject({ holder: ids.cedar, term: 4 });
  expect(await must('baton plan validators.yaml')).toContain('Nothing to do.');
  expect(await must('baton status')).not.toContain('amber');
});

test("node remove takes a retired validator's holder too", async () => {
  const head = await chain.view.head();
  await must('baton retire hub-1 --yes --profile custodian');
  await must('baton node remove --all --validator hub-1 --yes');
  for (const name of ['amber', 'birch', 'cedar'] as const) {
    expect(await on(name, 'ls /opt/baton /run/baton/*; systemctl is-enabled tickd')).toBe(
      '/opt/baton:\nfence.sh\nmasked',
    );
  }
  expect([...aws.inventory.records]).toEqual([
    [ids.amber, homeSite],
    [ids.cedar, homeSite],
  ]);
  expect(aws.cloudFormation.live().filter(({ stack }) => stack.includes('-node-'))).toEqual([]);
  expect(
    await chain.view.findings({ from: 0, switchedAt: head, oldNode: 'cedar', newNode: null }),
  ).toMatchObject({ doubleSigned: 0 });
  expect([...aws.court.refused]).toEqual([]);
});

test('a machine with its own role serves two validators: one already running, and one with the first release’s guard', async () => {
  const [item] = (
    parse(readFileSync(join(cwd, 'validators.yaml'), 'utf8')) as { validators: [{ chain: object }] }
  ).validators;
  const validators = ['hub-2', 'hub-3'].map((id) => ({
    ...item,
    id,
    holder: 'amber',
    chain: { ...item.chain, progressPath: `/${id}` },
    nodes: [{ name: 'amber', id: ids.amber }],
  }));
  writeFileSync(join(cwd, 'validators.yaml'), stringify({ version: 1, validators }));
  for (const { id } of validators) {
    const config = completeGuardFile
      .replaceAll('hub-1', id)
      .replace('tickd.service', `${id}.service`)
      .replace('{', '{"region":"us-east-1",');
    for (const folder of ['stack/guards/amber', 'tick']) {
      writeFileSync(join(dir, folder, `${id}.json`), config);
    }
    await on(
      'amber',
      `echo '[Service]\nExecStart=/bin/sleep 9999' >/usr/lib/systemd/system/${id}.service; systemctl start ${id}`,
    );
  }
  const { bundleGuard } = (await import(join(releasedTree(), 'local/lambda/bundle-guard.ts'))) as {
    bundleGuard: (options: object) => Promise<string>;
  };
  await bundleGuard({ outdir: join(dir, 'tick/old') });

  expect(
    await on(
      'amber',
      'sh /opt/tick/old/install.sh --validator hub-3 --unit hub-3.service --config /opt/tick/hub-3.json 2>&1',
    ),
  ).toContain('The guard of hub-3 runs');
  aws.inventory.records.set(ids.amber, { ...homeSite, role: 'ours', tag: 'baton-prod' });
  expect(await must('baton node add --all --yes', {}, 2)).toContain(
    'assigns it to stack baton-prod',
  );
  aws.inventory.records.set(ids.amber, { ...homeSite, role: 'ours' });
  await must('baton node add --all --yes');
  expect(await on('amber', 'systemctl is-active hub-2')).toBe('active');
  await must('baton node add --all --yes --stop');
  expect(await on('amber', 'tail -n 1 /opt/baton/hub-3/current/VERSION')).toBe('note=two');

  await must('baton node remove amber --validator hub-2 --yes');
  expect(
    aws.cloudFormation.live().flatMap(({ parameters: { Validators } }) => Validators ?? []),
  ).toEqual(['hub-3']);
  expect(aws.inventory.records.get(ids.amber)?.tag).toBe('baton');
  expect(await must('baton node remove amber --validator hub-3 --gone --yes')).toContain(
    'Nothing was run',
  );
  expect(aws.inventory.records.get(ids.amber)).toEqual({ ...homeSite, role: 'ours' });
});

test('a profile with a second factor asks for its code once', async () => {
  const profiles = aws.setUpProfiles();
  station.use(profiles.env('robin'));
  const output = await must('baton status --profile requester', { answer: profiles.answer });
  expect(output.match(/MFA code of/g)).toHaveLength(1);
  expect(output).toContain('No validator is configured.');
  expect(await must('baton status --profile requester', {}, 2)).toContain('MFA code');
});

test('the stacks that the manual deletes are all that remain, and SAM removes its uploads', async () => {
  const confirm: Typing = { answer: (line) => (line.endsWith('[y/N]: ') ? 'y' : undefined) };
  const listUploads = () => [...aws.s3.objects.keys()].filter((path) => path.includes(samBucket));
  const uploads = listUploads();
  expect(uploads).not.toEqual([]);
  expect(await must('sam list stack-outputs --stack-name baton')).toContain('AfterDelete');

  await must('sam delete --stack-name baton-machines', confirm);
  for (const stack of ['baton-machines', 'baton-reach', 'baton-documents']) {
    await must(`sam delete --stack-name ${stack} --profile other --region eu-west-1`, confirm);
  }
  // These commands also read the home stack's samconfig.toml.
  expect(listUploads()).toEqual(uploads);

  await must('sam delete', confirm);
  expect([...aws.cloudFormation.stacks.keys()]).toEqual([]);
  expect(listUploads()).toEqual([]);
});
