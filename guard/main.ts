import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import type { Driver } from '../chains/interface/node/driver.ts';
import { getNodeCode } from '../chains/registries/nodes.ts';
import { StateFile } from '../chains/shared/signer/watermark-file.ts';
import { explainTiming } from '../core/config/check-timing.ts';
import { BatonError } from '../core/errors.ts';
import { endWithPeriod } from '../core/format.ts';
import { durationMs } from '../core/safety/time.ts';
import { systemClock } from '../adapters/os/clock.ts';
import { ignoreRootAwsSettings } from './aws/credentials.ts';
import { runInstallerCommand } from './check.ts';
import { getListenAddress, loadGuardConfig, type GuardConfig } from './config/config.ts';
import {
  formatFailure,
  logAndReturn,
  setFailureLog,
  throttleFailures,
} from '../adapters/os/failure-log.ts';
import { limitHeapGrowth } from '../adapters/os/heap.ts';
import { setUpNetwork } from '../adapters/os/network.ts';
import { runHandCommand } from './hand-over/command.ts';
import { runDiscovery } from './discovery/discover.ts';
import { runRollbackCheck } from './install/rollback.ts';
import { runListener } from './reporting/listener.ts';
import { hashSettings } from '../core/guard/setting-hashes.ts';
import { lockGuard } from './lock.ts';
import { thisMachine } from './machine/machine-facts.ts';
import { isDrill, requireSafeMachine } from './machine/preflight.ts';
import { restart } from './restart.ts';
import { ServiceNotify } from './machine/systemd-notify.ts';
import { guardVersion } from './config/version.ts';
import { log, openUnit } from './shared-parts.ts';
import { createGuard } from './create-guard.ts';

const maxRestartMs = durationMs(30_000);

/**
 * A driver for planned work next to the running guard. It never activates or demotes the validator.
 */
const createRestartDriver = async (config: GuardConfig): Promise<Driver> => {
  const createDriver = await getNodeCode(config.chain).driver();
  const state = new StateFile(join(config.paths.stateDir, 'watermark.json'));
  return createDriver({
    config,
    state,
    clock: systemClock,
    systemctl: openUnit(config),
    maySign: () => false,
  });
};

const main = async (): Promise<void> => {
  const commandOptions = {
    version: { type: 'boolean' },
    'check-config': { type: 'string' },
    'key-file': { type: 'string', multiple: true },
    'held-here': { type: 'string' },
    restart: { type: 'string' },
    discover: { type: 'string' },
    'check-unit': { type: 'string' },
    'check-rollback': { type: 'string' },
    'follows-identity': { type: 'boolean' },
    'stop-unit': { type: 'string' },
    'stop-companions': { type: 'string' },
    'hash-settings': { type: 'boolean' },
    'plan-install': { type: 'string' },
    stop: { type: 'boolean' },
    'keep-running': { type: 'boolean' },
    'write-units': { type: 'string' },
    command: { type: 'string' },
    'release-folder': { type: 'string' },
    hand: { type: 'string' },
    state: { type: 'string' },
    home: { type: 'string' },
  } as const;
  const { values } = parseArgs({ options: { config: { type: 'string' }, ...commandOptions } });
  const output = await runInstallerCommand(
    values,
    () => systemClock.timeout(durationMs(5_000)),
    guardVersion,
  );
  if (output !== null) {
    process.stdout.write(output);
    return;
  }
  if (values.discover !== undefined) {
    process.exitCode = await runDiscovery(values.discover);
    return;
  }
  const configFile = resolve(values.config ?? '/etc/baton/validator.json');
  const config = loadGuardConfig(configFile);
  if (!isDrill(config, process.env['BATON_ROOT'])) ignoreRootAwsSettings(config, process.env);
  if (values['hash-settings']) {
    process.stdout.write(`${hashSettings(config)}\n`);
    return;
  }
  if (values['check-rollback'] !== undefined) {
    const older = { file: values['check-rollback'], follows: values['follows-identity'] === true };
    process.exit(await runRollbackCheck(config, older));
  }
  if (values.hand !== undefined) {
    // A lost SSH connection closes the output, and must not leave a hand-over halfway.
    process.stdout.on('error', () => undefined);
    const options = { ...values, keyFiles: values['key-file'] ?? [] };
    process.exit(await runHandCommand(config, values.hand, options));
  }
  if (values.restart !== undefined) {
    log(
      await restart(
        { config, how: values.restart, driver: await createRestartDriver(config) },
        systemClock.timeout(maxRestartMs),
      ),
    );
    return;
  }
  limitHeapGrowth();
  setFailureLog(throttleFailures(systemClock, (failure) => log(formatFailure(failure))));
  const notify = new ServiceNotify();
  const controller = new AbortController();
  for (const name of ['SIGTERM', 'SIGINT'] as const) {
    process.once(name, () => {
      controller.abort();
    });
  }
  log(`Guard of ${config.validator} on ${config.node}: ${explainTiming(config.timing).sentence}`);
  if (isDrill(config, process.env['BATON_ROOT']))
    log('This is a drill: the machine checks are skipped.');
  else await requireSafeMachine({ config, configFile, as: 'guard', machine: thisMachine });
  lockGuard({
    validator: config.validator,
    stateDir: config.paths.stateDir,
    root: process.env['BATON_ROOT'] ?? '/',
  });
  const guard = await createGuard(config, notify, {
    configFile,
    restartGuard: () => controller.abort(),
  });
  const address = getListenAddress(config);
  if (address !== null) {
    const listener = { config, address, clock: systemClock, getStatus: guard.getStatus, log };
    runListener(listener, controller.signal).catch(logAndReturn('Running the listener', undefined));
  }
  await guard.run(controller.signal);
  notify.send('STOPPING=1');
  log('The guard has stopped, and holds no key.');
};

setUpNetwork('guard');
main().catch((error: unknown) => {
  log(
    error instanceof BatonError
      ? `${error.code}: ${endWithPeriod(error.message)} Next: ${error.fix}`
      : `Unexpected: ${String(error)}`,
  );
  // Open connections would keep a failed guard alive.
  process.exit(1);
});
