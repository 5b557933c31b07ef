import assert from 'node:assert/strict';
import { parse, stringify } from 'yaml';
import { homeSite } from '../../../../local/aws/sites.ts';
import { Guide } from '../../../support/guide.ts';
import type { Deployment } from './deployment.ts';
import type { Machine } from './machine.ts';
import { matchClient } from './set-up.ts';

/** From an empty account to a protected validator, with the manual's single commands. */

const readManual = ({ setUp }: Deployment): Guide => {
  const manual = Guide.read('docs/reference/set-up-commands.md');
  manual.substitute({
    'hub-1': setUp.validator,
    'gaiad.service': setUp.unit,
    // Baton cannot compare a raw key.
    ...(setUp.sealFlags?.includes('--raw') && {
      'ok  recovery  hub-1.key.age opens, and holds the sealed key.': 'warn recovery … opens',
    }),
  });
  return manual;
};

/** As `aws configure` leaves them, for uploading snapshots to another provider. */
const configureRootsTools = (machine: Machine): void => {
  const key = 'aws_access_key_id=AKIASNAPSHOTS\naws_secret_access_key=other';
  machine.write('/root/.aws/credentials', `[default]\n${key}\n`, 0o600);
  machine.write('/root/.aws/config', '[default]\nuse_fips_endpoint=true\n', 0o600);
};

export const startMachines = async (
  deployment: Deployment,
  machines: readonly Machine[] = deployment.machines,
): Promise<void> => {
  const { usesProtect, row, station, setUp } = deployment;
  for (const machine of machines) {
    for (const url of await station.listUrls(machine.name)) machine.forward(url);
    await machine.boot();
    await station.attach(machine.name, row.isOutsideEc2 ? `m${machine.id}` : machine.id, machine);
    await station.allowSsh(machine.name);
    if (!row.isOutsideEc2) configureRootsTools(machine);
    if (!usesProtect) station.aws.inventory.restartsAgent.add(machine.id);
    await setUp.installClient(machine);
  }
};

export const deploy = async (deployment: Deployment): Promise<void> => {
  const { terminal, row, station, operator, setUp } = deployment;
  if (terminal) {
    await terminal.deploy();
    return startMachines(deployment);
  }
  await operator.type(`baton eject . --region ${homeSite.region} --email operator@example.com`);
  await station.startAccount({ allSchedules: true });
  await startMachines(deployment);
  if (row.usesIdentityCenter) await station.useIdentityCenter('two');
  station.signIn('robin');
  await operator.type('sam deploy');
  await setUp.writeFiles?.();
};

export const watch = async ({ terminal, operator }: Deployment): Promise<void> => {
  if (terminal) return terminal.watch();
  const file = parse(operator.read('validators.yaml')) as { validators: Record<string, unknown>[] };
  const validators = file.validators.map(({ id, chain, vantages }) => ({ id, chain, vantages }));
  operator.write('watched.yaml', stringify({ ...file, validators }));
  await operator.type('baton apply watched.yaml --yes');
};

export const readRun = ({ machines: [holder], setUp }: Deployment): Promise<string> =>
  holder.must(`pgrep ${matchClient(setUp)}`);

export const prepare = async (deployment: Deployment): Promise<void> => {
  const { operator, setUp, machines } = deployment;
  const manual = readManual(deployment);
  const run = await readRun(deployment);
  const added = await operator.follow(manual.step('Install the guards'));
  const [, forStandby] = /birch: .*If it is a standby.*\s+(sudo .*)/.exec(added) ?? [];
  if (forStandby) await machines[1]?.type(forStandby);
  for (const machine of machines) await setUp.afterGuard?.(machine);
  await operator.follow(manual.step('Install the guards', 1));
  const [recipient] = /age1\w+/.exec(await operator.type('age-keygen -o identity.txt')) ?? [];
  await operator.type(`baton seal ${setUp.validator} ${setUp.sealFlags} --recovery ${recipient}`);
  assert.equal(await readRun(deployment), run, 'the client restarted before the hand-over');
};

export const handOver = async (deployment: Deployment): Promise<void> => {
  const {
    operator,
    setUp,
    machines: [holder],
  } = deployment;
  const manual = readManual(deployment);
  const apply = manual.step('Hand over the node');
  const command = manual.step('Hand over the node', 1).script.trim();
  const printed = Promise.withResolvers<void>();
  const applying = operator.type(apply.script.trim(), {
    onOutput: (text) => text.includes(command) && printed.resolve(),
  });
  assert.equal(await Promise.race([applying, printed.promise]), undefined);
  await holder.type(command);
  const output = await applying;
  await holder.type(`rm -rf /var/lib/baton/${setUp.validator}/hand-over/[0-9]*`);
  operator.compare(apply, output);
  await operator.follow(manual.step('Switch over'));
};
