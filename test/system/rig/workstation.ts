import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { systemClock as clock, randomHex } from '../../../adapters/os/clock.ts';
import { agentFiles } from '../../../core/guard/ssm-agent.ts';
import { homeSite } from '../../../local/aws/sites.ts';
import type { LocalMachine } from '../../../local/machines.ts';
import { ensureVenv } from '../../infra/deploy/tools.ts';
import {
  credentialsFile,
  startEmptyAccount,
  type AccountOptions,
} from '../../integration/accounts/empty-account.ts';
import { startIdentityCenter } from '../../integration/accounts/identity-center.ts';
import type { SignIn } from '../../integration/accounts/profiles.ts';
import { runInShell, type Typing } from '../../integration/accounts/terminal.ts';
import { root } from '../../repo/docs/extract-commands.ts';
import { RigMachine } from './machine.ts';
import { startMetadataService } from '../../support/aws/metadata-service.ts';
import { removeGroup } from './node.ts';
import { rootfs } from './rootfs.ts';
import { SshClient } from './ssh.ts';
import { SsmPrograms, runAsAgent } from './ssm-programs.ts';

/**
 * An operator's terminal with `baton`, the real SAM CLI and `ssh`, an empty local account whose
 * policies are enforced, and machines that boot systemd.
 */

type Account = Awaited<ReturnType<typeof startEmptyAccount>>;
type StationMachine = Pick<RigMachine, 'run' | 'initPid' | 'powerOff'> & Partial<LocalMachine>;

const buildCloudInitScript = (id: string): string => {
  const { account: accountId, region } = homeSite;
  const data = {
    v1: { cloud_name: 'aws', platform: 'ec2', instance_id: id, region },
    ds: { dynamic: { 'instance-identity': { document: { accountId, instanceId: id, region } } } },
  };
  return `mkdir -p /var/lib/cloud/data /run/cloud-init
    echo ${id} >/var/lib/cloud/data/instance-id
    echo '${JSON.stringify(data, null, 1)}' >/run/cloud-init/instance-data.json`;
};

export class Workstation {
  readonly dir = mkdtempSync(join(tmpdir(), 'baton-rig-'));
  /** The folder that `baton eject` fills. */
  readonly cwd = join(this.dir, 'stack');
  /** The jobs of the document `install` that have started, as `MACHINE JOB`. */
  readonly jobs: string[] = [];
  /** Every script that SSM ran, with its parameters and its output. */
  readonly ssmTraffic: string[] = [];
  readonly #ssh = new SshClient(join(this.dir, 'ssh'));
  readonly #ssmPrograms = new SsmPrograms({
    restart: (name) => this.aws.inventory.restartAgent(this.#getId(name)),
    register: (name, args) => this.#register(name, args),
  });
  readonly #metadata = new Map<string, Awaited<ReturnType<typeof startMetadataService>>>();
  readonly #usedIds = new Set<string>();
  readonly #machines = new Map<string, { id: string; machine: StationMachine }>();
  readonly #signIns = new Map<string, SignIn>();
  #signedIn: SignIn | undefined;
  #env: NodeJS.ProcessEnv = {};
  #aws: Account | undefined;
  #identityCenter: Awaited<ReturnType<typeof startIdentityCenter>> | undefined;

  get aws(): Account {
    if (!this.#aws) throw new Error('the account has not started');
    return this.#aws;
  }

  /** @param command the script that `baton` runs. */
  async open(command = `${root}/cli/baton.ts`): Promise<void> {
    const { dir } = this;
    for (const folder of ['stack', 'bin', 'home', 'tmp']) mkdirSync(join(dir, folder));
    writeFileSync(
      join(dir, 'bin', 'baton'),
      `#!/bin/sh\nexec ${process.execPath} ${command} "$@"\n`,
      { mode: 0o755 },
    );
    this.#ssh.install(join(dir, 'bin'));
    const own = Object.entries(process.env).filter(([name]) => !/^(AWS|BATON)_/.test(name));
    const sam = await ensureVenv(root, () => undefined);
    this.#env = {
      ...Object.fromEntries(own),
      PATH: [join(dir, 'bin'), sam, process.env['PATH']].join(':'),
      SHELL: '/bin/sh',
      HOME: join(dir, 'home'),
      TMPDIR: join(dir, 'tmp'),
      SAM_CLI_TELEMETRY: '0',
      SAM_CLI_POLL_DELAY: '1',
      __SAM_CLI_APP_DIR: dir,
      AWS_CONFIG_FILE: join(dir, 'config'),
      AWS_SHARED_CREDENTIALS_FILE: join(dir, 'credentials'),
      AWS_EC2_METADATA_DISABLED: 'true',
    };
    // Stops SAM from checking for a newer version of itself.
    writeFileSync(
      join(dir, 'metadata.json'),
      JSON.stringify({ lastVersionCheck: Date.now() / 1_000 + 0.1 }),
    );
  }

  /** The account runs the ejected functions, so `baton eject` comes first. */
  async startAccount(options?: AccountOptions): Promise<void> {
    this.#aws = await startEmptyAccount(this.dir, this.cwd, (id) => this.#createAgent(id), options);
    this.use(this.#aws.env);
  }

  /** The servers on this loopback that a machine must reach. */
  async listUrls(name: string): Promise<string[]> {
    const urls = Object.values(this.aws.endpoints).filter((value) => URL.canParse(value));
    return [...new Set(urls), await this.#ssmPrograms.listen(), await this.#serveMetadata(name)];
  }

  async #serveMetadata(name: string): Promise<string> {
    const getProfile = () => {
      const id = this.#getId(name);
      const { account, role } = this.aws.inventory.records.get(id) ?? {};
      const arn = `arn:aws:sts::${account}:assumed-role/${role}/${id}`;
      return role === undefined ? undefined : { role, ...this.aws.cloud.credentials(arn) };
    };
    const service = this.#metadata.get(name) ?? (await startMetadataService(getProfile));
    this.#metadata.set(name, service);
    return service.url;
  }

  /** Sets variables for the commands that follow. */
  use(variables: Readonly<Record<string, string>>): void {
    this.#env = { ...this.#env, ...variables };
  }

  /** From now on, people sign in through Identity Center. */
  async useIdentityCenter(setup: 'two' | 'alone'): Promise<void> {
    const { people, cloud } = this.aws;
    this.#identityCenter = await startIdentityCenter(people, setup, (arn) =>
      cloud.credentials(arn),
    );
  }

  /**
   * Robin is an administrator, and Alex is only in the stack's groups. Each is created on the first
   * call, with an MFA device and no profile for any role.
   */
  signIn(user: 'robin' | 'alex'): void {
    this.#signedIn =
      this.#signIns.get(user) ??
      this.#identityCenter?.signIn(user, join(this.dir, 'home', user)) ??
      this.aws.signInAs(user, { administrator: user === 'robin' });
    this.#signIns.set(user, this.#signedIn);
    this.use(this.#signedIn.env);
  }

  /** A new code if the line asks for one, and otherwise undefined. */
  answerMfa(line: string): string | undefined {
    return this.#signedIn?.answer(line);
  }

  /** Types a command, and returns its output. A `null` exit code means that it was killed. */
  async must(line: string, typing?: Typing, expectedCode: number | null = 0): Promise<string> {
    const { code, said: output } = await runInShell(
      { cwd: this.cwd, env: this.#env },
      line,
      typing,
    );
    if (process.env['BATON_RIG_TRANSCRIPT']) process.stderr.write(`$ ${line}\n${output}\n`);
    assert.equal(code, expectedCode, `${line}\n${output.slice(-3_000)}\nexit ${code}`);
    return output;
  }

  async boot(name: string, id: string, binds: readonly string[]): Promise<void> {
    const sharedIn = basename(this.dir);
    const machine = await RigMachine.boot({ rootfs: rootfs(), name, clock, binds, sharedIn });
    await this.attach(name, id, machine);
  }

  /** Points a running machine's services at the account. */
  async attach(name: string, id: string, machine: StationMachine): Promise<void> {
    this.#machines.set(name, { id, machine });
    await this.#serveMetadata(name);
    const variables = Object.entries(this.#buildEnv(name)).map((pair) => pair.join('='));
    await this.on(
      name,
      `echo DefaultEnvironment=${variables.join(' ')} >>/etc/systemd/system.conf
      systemctl set-environment ${variables.join(' ')}`,
    );
  }

  /**
   * Lets `ssh NAME` log in to a machine, and gives it what an operator would find there: the SSM
   * agent, and in EC2 cloud-init's record of the instance.
   */
  async allowSsh(name: string): Promise<void> {
    const { id = '', machine } = this.#machines.get(name) ?? {};
    if (!machine) throw new Error(`${name} has not booted`);
    await this.#ssh.connect(name, machine, this.#buildEnv(name));
    await this.on(name, await this.#ssmPrograms.buildInstallScript(name));
    // The machine would otherwise describe the hardware that the rig runs on.
    await this.on(name, '[ ! -d /sys/class/dmi ] || mount -t tmpfs none /sys/class/dmi');
    if (!id.startsWith('i-')) return;
    await this.on(name, buildCloudInitScript(id));
    this.aws.inventory.records.set(id, homeSite);
  }

  /** Lets `ssh NAME` reach a machine that has booted again. */
  async reconnectSsh(name: string): Promise<void> {
    const { machine } = this.#machines.get(name) ?? assert.fail(`${name} has not booted`);
    await this.#ssh.reconnect(name, machine);
  }

  /** Runs a script as root on a machine, and returns its standard output. */
  async on(name: string, script: string): Promise<string> {
    const result = await this.#machines
      .get(name)
      ?.machine.run(script, this.#buildEnv(name), 120_000);
    return (result?.stdout ?? '').trim();
  }

  /** Prints the machines' journals, and the calls that a policy refused. */
  async dump(): Promise<void> {
    for (const name of this.#machines.keys()) {
      process.stderr.write(
        `--- ${name}\n${await this.on(name, "journalctl -o cat | grep -v ' module=' | tail -n 30")}\n`,
      );
    }
    process.stderr.write(`${[...(this.#aws?.court.refused ?? [])].join('\n')}\n`);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#machines.values()].map(({ machine }) => machine.powerOff()));
    await Promise.all([
      this.#aws?.close(),
      this.#ssmPrograms.close(),
      this.#identityCenter?.close(),
    ]);
    for (const { close } of this.#metadata.values()) close();
    removeGroup(basename(this.dir));
    rmSync(this.dir, { recursive: true, force: true });
  }

  #getId(name: string): string {
    return this.#machines.get(name)?.id ?? '';
  }

  /** A machine first gets the id that the test has given it, and then a new one each time. */
  #register(name: string, args: string): string {
    const entry = this.#machines.get(name) ?? assert.fail(`${name} has not booted`);
    const id = this.#usedIds.has(entry.id) ? `mi-0${randomHex(8)}` : entry.id;
    this.aws.inventory.register(args, id);
    this.#usedIds.add(id);
    entry.id = id;
    return id;
  }

  /** @returns the variables by which the agent tells a script where it has put them. */
  async #writeCredentials(name: string, arn: string): Promise<Record<string, string>> {
    if (this.#getId(name).startsWith('i-')) return {};
    const file = '/root/.aws/credentials';
    const readProfile = `jq -r '.Profile.ShareProfile // ""' ${agentFiles.settings}`;
    const named = await this.on(name, readProfile);
    const profile = named || 'default';
    await this.on(
      name,
      `mkdir -p /root/.aws; touch ${file}
      awk '/^\\[/ { isOwn = $0 == "[${profile}]" } !isOwn' ${file} >/keys.$$ &&
        printf %s '${credentialsFile(this.aws.cloud, { [profile]: arn })}' >>/keys.$$ &&
        mv /keys.$$ ${file}`,
    );
    return { AWS_SHARED_CREDENTIALS_FILE: file, ...(named && { AWS_PROFILE: named }) };
  }

  #buildEnv(name: string): Record<string, string> {
    const url = this.#metadata.get(name)?.url;
    if (url === undefined || !this.#getId(name).startsWith('i-')) return this.aws.endpoints;
    const { AWS_EC2_METADATA_DISABLED: _, ...endpoints } = this.aws.endpoints;
    return { ...endpoints, AWS_EC2_METADATA_SERVICE_ENDPOINT: url };
  }

  #createAgent(id: string): LocalMachine | undefined {
    const [name = '', booted] = [...this.#machines].find(([, entry]) => entry.id === id) ?? [];
    if (!booted) return undefined;
    const { account, role } = this.aws.inventory.records.get(id) ?? {};
    return {
      reachable: () => role !== undefined && booted.machine.reachable?.() !== false,
      state: () => booted.machine.state?.() ?? 'running',
      boot: async () => booted.machine.boot?.(),
      powerOff: () => booted.machine.powerOff(),
      run: async (script, given, limitMs) => {
        const arn = `arn:aws:sts::${account}:assumed-role/${role}/${id}`;
        const credentials = await this.#writeCredentials(name, arn);
        const job = Buffer.from(given['SSM_Job'] ?? '', 'base64url').toString();
        this.jobs.push(`${name} ${/^act=(.*)/m.exec(job)?.[1]}`);
        const env = { ...this.#buildEnv(name), ...credentials, ...given };
        const result = await runAsAgent(booted.machine, { script, env, limitMs });
        this.ssmTraffic.push(script, ...Object.values(given), job, result.stdout, result.stderr);
        return result;
      },
    };
  }
}
