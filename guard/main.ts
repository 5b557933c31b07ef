import { rmSync, statfsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { ArbiterStore } from '../adapters/aws/stores/arbiter.ts';
import { kms } from '../adapters/aws/clients.ts';
import { Keys } from '../adapters/aws/kms/keys.ts';
import { LeaseStore } from '../adapters/aws/stores/lease.ts';
import { MemberStore } from '../adapters/aws/stores/members.ts';
import { createRecords } from '../adapters/aws/stores/records.ts';
import { TableCheck } from '../adapters/aws/stores/table.ts';
import type { Driver, DriverOptions } from '../chains/driver.ts';
import { getHandOverRules } from '../chains/hand-overs.ts';
import type { MemberDriver, MemberDriverOptions } from '../chains/member-driver.ts';
import { ensureStopped } from '../chains/node.ts';
import { invalidateTermRecord } from '../chains/term-record.ts';
import { getChain } from '../chains/registry.ts';
import { StateFile } from '../chains/watermark-file.ts';
import { explainTiming } from '../core/config/check-timing.ts';
import { BatonError } from '../core/errors.ts';
import { endWithPeriod } from '../core/format.ts';
import type { ClientInfo } from '../core/guard/client.ts';
import type { KeyFiles } from '../core/guard/key-files.ts';
import type { NodeReport } from '../core/safety/report.ts';
import type { TableFacts } from '../core/safety/table-identity.ts';
import { durationMs } from '../core/safety/time.ts';
import { runCommand } from '../adapters/os/commands.ts';
import { randomHex, systemClock } from '../adapters/os/clock.ts';
import { connectToAws, requireRegion } from './aws/aws-connection.ts';
import { runInstallerCommand } from './check.ts';
import { inspectLaunch, watchClient } from './reporting/client-watch.ts';
import { superviseCompanions } from './companions/host.ts';
import type { CompanionSupervisor } from './companions/supervisor.ts';
import { getListenAddress, isGuardSigner, loadGuardConfig, type GuardConfig } from './config.ts';
import {
  formatFailure,
  logAndReturn,
  logFailure,
  setFailureLog,
  throttleFailures,
} from '../adapters/os/failure-log.ts';
import { setUpNetwork } from '../adapters/os/network.ts';
import { Guard } from './guard.ts';
import { runHandCommand } from './hand-over/command.ts';
import { Observer } from './hand-over/observer.ts';
import { followMarker, followOwnKey, type OwnKeyFollower } from './hand-over/own-key.ts';
import { readLaunch } from './launch/read-launch.ts';
import { runListener } from './reporting/listener.ts';
import { lockGuard } from './lock.ts';
import { thisMachine } from './machine/machine-facts.ts';
import { identifyBoot } from './machine/machine-identity.ts';
import { MemberGuard } from './member/member-guard.ts';
import { createMemberKeyOpener } from './member/member-key.ts';
import { MemberTable } from './member/member-table.ts';
import type { GuardStatus } from './reporting/metrics.ts';
import { loadPrivateKey } from './peers/config.ts';
import { Peers } from './peers/peers.ts';
import { isDrill, requireSafeMachine } from './machine/preflight.ts';
import { createCommandRunner } from './machine/programs.ts';
import type { GuardOptions, Succession } from './options.ts';
import { Reporter } from './reporting/reporter.ts';
import { restart } from './restart.ts';
import { ServiceNotify } from './machine/systemd-notify.ts';
import { identifyHomeTable } from './state/table-file.ts';
import { persistTerm, readHighestTerm } from './state/term-file.ts';
import { createValidatorUnit, stopUnguarded } from './machine/unit-host.ts';
import { openSuccession } from './machine/succession.ts';
import { getGuardUnit } from './hand-over/machine.ts';
import type { ValidatorUnit } from './validator-unit.ts';
import { guardVersion } from './version.ts';
import { loopLimits, Watchdog } from './machine/watchdog.ts';
import { WriterFile, getLockScope } from './state/writer-file.ts';

const log = (message: string): void => {
  process.stdout.write(`${JSON.stringify({ at: systemClock.epochMs(), guard: message })}\n`);
};

const diskFreeBytes = (folder: string): number | null => {
  try {
    const { bavail, bsize } = statfsSync(folder);
    return bavail * bsize;
  } catch (error) {
    logFailure('Reading the free disk space', error);
    return null;
  }
};

const maxRestartMs = durationMs(30_000);
let loggedWaiting = false;

/**
 * Called while a starting guard waits for the table. It holds no term, so this is not a hang that
 * systemd must end.
 */
const onWaitingForTable = (watchdog: Watchdog): void => {
  watchdog.feed();
  if (!loggedWaiting)
    log('The table has not responded yet. This node gets no key and signs nothing until it does.');
  loggedWaiting = true;
};

const openUnit = (config: GuardConfig): ValidatorUnit =>
  createValidatorUnit(config, {
    isSandboxed: !isDrill(config, process.env['BATON_ROOT']),
  });

interface Runnable extends Pick<Guard, 'run'> {
  readonly getStatus: () => GuardStatus;
}

interface Lifecycle {
  /** Stops this guard, so that systemd starts a new one. */
  readonly restartGuard: () => void;
  readonly ownKey: OwnKeyFollower;
  readonly succession: Succession | undefined;
}

/** The dependencies that all kinds of guard share. */
const createSharedParts = (
  config: GuardConfig,
  notify: ServiceNotify,
  { restartGuard, ownKey }: Lifecycle,
) => {
  const region = requireRegion(config);
  const { table, caller } = connectToAws(config, { region, log });
  const records = createRecords(table);
  const lease = new LeaseStore(table);
  const { stateDir } = config.paths;
  const keys = new Keys({ client: kms({ region, ...caller }), keyId: config.keyId });
  const state = new StateFile(join(config.paths.stateDir, 'watermark.json'));
  const watchdog = new Watchdog({
    clock: systemClock,
    limits: loopLimits(config.timing),
    log,
    feed: () => {
      notify.send('WATCHDOG=1');
    },
  });
  const timeout = (): AbortSignal => systemClock.timeout(config.timing.readTimeoutMs);
  const identity = (): Promise<TableFacts | null> => new TableCheck(table).identity(timeout());
  const members = new MemberStore(table);
  const memberTable = new MemberTable({
    stateDir,
    timing: config.timing,
    clock: systemClock,
    identity,
    readMember: (signal) => members.read(config.validator, config.node, signal),
    readAdmission: (signal) => members.readAdmission(config.validator, config.node, signal),
    onReplaced: restartGuard,
  });
  const publishTableClaim = async (id: string): Promise<void> => {
    if (config.custody === 'gate') await memberTable.requireRecorded(id, timeout());
    await records.writeRest(config, { table: id, term: readHighestTerm(stateDir) }, timeout());
  };
  const unit = openUnit(config);
  const signingUnit = isGuardSigner(config) || ownKey.observes ? undefined : unit;
  const reporter = new Reporter({
    config,
    clock: systemClock,
    writer: randomHex(16),
    memory: new WriterFile({
      stateDir: config.paths.stateDir,
      place: getLockScope(),
      boot: identifyBoot(thisMachine),
    }),
    deleteWatermark: () => {
      state.remove();
      invalidateTermRecord(config.paths.stateDir);
    },
    read: (signal) => records.readReport(config.validator, config.node, signal),
    write: (report, condition, signal) => records.writeReport(report, condition, signal),
    markRival: (report, rival, signal) => records.markRival(report, rival, signal),
    confirmStop: async () => {
      await ownKey.requireNone();
      await signingUnit?.confirmStop();
    },
    getKeyDistress: ownKey.getDistress,
    diskFreeBytes: () => diskFreeBytes(config.paths.stateDir),
    pause: (signal) => {
      onWaitingForTable(watchdog);
      return systemClock.sleep(durationMs(500), signal);
    },
    timeout,
    home: () => identifyHomeTable({ stateDir, log, identity, publishClaim: publishTableClaim }),
    // An active-active validator has no lease.
    readLease: async (signal) =>
      config.custody === 'gate' ? undefined : lease.read(config.validator, signal),
    readHighestTerm: () => readHighestTerm(stateDir),
    onTableRolledBack: restartGuard,
  });
  let companions: CompanionSupervisor | undefined;
  const withClientWatch = (
    guard: Pick<Guard, 'run' | 'gateState'>,
    getStatus: () => GuardStatus,
  ): Runnable => ({
    getStatus: () => ({ ...getStatus(), companions: companions?.states ?? [] }),
    run: async (signal) => {
      companions = superviseCompanions(config, signal, {
        getGate: () => guard.gateState,
        report: (states) =>
          records.writeCompanions(config, states, AbortSignal.any([signal, timeout()])),
        log,
      });
      const check = await getChain({ id: config.validator, chain: config.chain }).clientCheck?.();
      const watch = {
        chain: config.chain,
        clock: systemClock,
        launch: () => inspectLaunch(unit, config.unit),
        log,
        audit: signingUnit && (() => signingUnit.audit()),
        write: (info: ClientInfo) => records.writeClient(config, info, timeout()),
      };
      const follow = {
        getGate: () => guard.gateState,
        isHealthy: () => reporter.health.distress === null,
        write: (found: KeyFiles) => records.writeKeyFiles(config, found, timeout()),
        onChange: restartGuard,
      };
      await Promise.all([
        guard.run(signal),
        watchClient({ ...watch, check }, signal),
        ownKey.run(follow, signal),
      ]);
    },
  });
  const wakeWatch = (report: NodeReport): Promise<void> =>
    records.journal.sendWakeUp(report, timeout());
  const publishLastDuty: GuardOptions['publishLastDuty'] = isGuardSigner(config)
    ? (report, duty) => records.writeLastDuty(report, duty, timeout())
    : undefined;
  return {
    caller,
    publishLastDuty,
    table,
    lease,
    keys,
    state,
    watchdog,
    reporter,
    wakeWatch,
    memberTable,
    withClientWatch,
    unit,
    signingUnit,
  };
};

const createLeaseGuard = (
  config: GuardConfig,
  notify: ServiceNotify,
  { createDriver, ...lifecycle }: Lifecycle & { createDriver: (options: DriverOptions) => Driver },
): Runnable => {
  const parts = createSharedParts(config, notify, lifecycle);
  const { lease, keys, state, watchdog, reporter, withClientWatch, unit, signingUnit } = parts;
  const { peers } = config;
  const guard = new Guard({
    config,
    peers:
      peers &&
      new Peers({
        config: { ...config, peers },
        clock: systemClock,
        reporter,
        privateKey: loadPrivateKey(peers.keyFile),
        log,
      }),
    clock: systemClock,
    reporter,
    wakeWatch: parts.wakeWatch,
    publishLastDuty: parts.publishLastDuty,
    log,
    unit: signingUnit,
    succession: lifecycle.succession,
    requireNoOwnKey: lifecycle.ownKey.requireNone,
    driver: (maySign) =>
      createDriver({
        config,
        state,
        clock: systemClock,
        systemctl: unit,
        isStopConfirmed: () => unit.isStopConfirmed(),
        startsWithoutKey: lifecycle.ownKey.isKeyless,
        maySign,
        unitUid: () => unit.uid(config.unit),
        containerUid: () => unit.containerUid(),
      }),
    persistTerm: (term) => {
      persistTerm(config.paths.stateDir, term);
    },
    readLease: (signal) => lease.read(config.validator, signal),
    peekLease: (signal) => lease.peek(config.validator, signal),
    openKey: (current, signal) => {
      if (
        !current.sealed ||
        current.sealed.node !== config.node ||
        current.sealed.term !== current.term
      ) {
        throw new BatonError(
          'KeyMissing',
          `no key is sealed for this node in term ${current.term}`,
          {
            fix: `baton failover ${config.validator}`,
          },
        );
      }
      return keys.open({ sealed: current.sealed, validator: config.validator }, signal);
    },
    onCycle: (loop) => {
      watchdog.beat(loop);
    },
    onReady: () => {
      notify.send('READY=1');
    },
  });
  return withClientWatch(guard, () => guard.status);
};

/**
 * Active-active signing: the guard holds the key while this node is a member, and the arbiter
 * decides each signature.
 */
const createMemberGuard = (
  config: GuardConfig,
  notify: ServiceNotify,
  {
    createDriver,
    publicKey,
    ...lifecycle
  }: Lifecycle & {
    createDriver: (options: MemberDriverOptions) => MemberDriver;
    publicKey: string | null;
  },
): Runnable => {
  const { caller, table, keys, state, watchdog, reporter, memberTable, withClientWatch, unit } =
    createSharedParts(config, notify, lifecycle);
  const arbiter = new ArbiterStore(table);
  const guard = new MemberGuard({
    config,
    clock: systemClock,
    reporter,
    log,
    driver: (maySign) =>
      createDriver({
        config,
        state,
        clock: systemClock,
        maySign: () => maySign() && memberTable.isCurrent(),
        unitUid: () => unit.uid(config.unit),
        containerUid: () => unit.containerUid(),
        claim: (claim, signal) => arbiter.claim(claim, signal),
        readArbiter: ({ validator, lane }, signal) => arbiter.read(validator, signal, lane),
        restart: () => unit.restart(config.unit),
        systemctl: unit,
      }),
    readMember: (signal) => memberTable.read(signal),
    openKey: createMemberKeyOpener({ config, keys, publicKey, caller }),
    onCycle: (loop) => {
      watchdog.beat(loop);
    },
    onReady: () => {
      notify.send('READY=1');
    },
  });
  return withClientWatch(guard, () => {
    const { status } = guard;
    return { ...status, maySign: status.maySign && memberTable.isCurrent() };
  });
};

/**
 * A driver for planned work next to the running guard. It never activates or demotes the validator.
 */
const createRestartDriver = async (config: GuardConfig): Promise<Driver> => {
  const createDriver = await getChain({ id: config.validator, chain: config.chain }).driver();
  const state = new StateFile(join(config.paths.stateDir, 'watermark.json'));
  return createDriver({
    config,
    state,
    clock: systemClock,
    systemctl: openUnit(config),
    maySign: () => false,
  });
};

const createObserver = (
  config: GuardConfig,
  notify: ServiceNotify,
  { run = runCommand, ...lifecycle }: Lifecycle & { run: typeof runCommand | undefined },
): Runnable => {
  const { reporter, watchdog, withClientWatch } = createSharedParts(config, notify, lifecycle);
  const observer = new Observer({
    clock: systemClock,
    reporter,
    log,
    readProgress: (signal) => getHandOverRules(config.chain).readProgress(config, run, signal),
    address: [config.chain['rpc'], config.chain['beacon']].find((url) => typeof url === 'string'),
    getDistress: lifecycle.ownKey.getDistress,
    onCycle: () => watchdog.feed(),
  });
  notify.send('READY=1');
  return withClientWatch(observer, () => observer.status);
};

const followInventory = (config: GuardConfig): Promise<OwnKeyFollower> => {
  const units = openUnit(config);
  const clock = systemClock;
  return followOwnKey({
    config,
    clock,
    log,
    launch: () => readLaunch(config, { isSandboxed: true }),
    property: (unit, name) => units.property(unit, name),
    stopValidator: () =>
      ensureStopped({ unit: config.unit, units, stopMs: config.timing.stopMs, clock }),
  });
};

/** Only a unit with guard/systemd/guard-of-client.conf names the folder. */
const inheritClient = async (
  { config, observes }: OwnKeyFollower,
  configFile: string,
): Promise<Succession | undefined> => {
  const folder = process.env['BATON_SUCCESSION'];
  if (folder === undefined) return undefined;
  // An old systemd may run no ExecStopPost for a masked unit.
  process.once('exit', () => rmSync(join(folder, 'ready'), { force: true }));
  const canAdopt = !observes && !isGuardSigner(config);
  const succession = await openSuccession({
    folder,
    configFile,
    canAdopt,
    guardUnit: getGuardUnit(config),
    isClientActive: async () =>
      (await openUnit(config).property(config.unit, 'ActiveState')) === 'active',
    stopClient: () => stopUnguarded(config),
  });
  if (canAdopt) return succession;
  succession.record(observes ? null : { kind: 'keyless' });
  return undefined;
};

/** Creates the kind of guard that the node's state and the configured custody need. */
const createGuard = async (
  stored: GuardConfig,
  notify: ServiceNotify,
  { configFile, restartGuard }: { configFile: string; restartGuard: () => void },
): Promise<Runnable> => {
  const hasMachine = !isDrill(stored, process.env['BATON_ROOT']);
  const ownKey = hasMachine ? await followInventory(stored) : followMarker(stored);
  const { config } = ownKey;
  const chain = getChain({ id: config.validator, chain: config.chain });
  const lifecycle = { restartGuard, ownKey, succession: await inheritClient(ownKey, configFile) };
  const run = hasMachine ? await createCommandRunner(config, thisMachine) : undefined;
  if (ownKey.observes) return createObserver(config, notify, { ...lifecycle, run });
  if (config.custody === 'gate' && chain.memberDriver) {
    const createDriver = await chain.memberDriver();
    const publicKey = chain.getPublicKey(config.chain);
    return createMemberGuard(config, notify, { createDriver, publicKey, ...lifecycle });
  }
  const createDriver = await chain.driver();
  const createDriverWithRunner = (options: DriverOptions): Driver =>
    createDriver({ ...options, run });
  return createLeaseGuard(config, notify, { createDriver: createDriverWithRunner, ...lifecycle });
};

const main = async (): Promise<void> => {
  const commandOptions = {
    version: { type: 'boolean' },
    'check-config': { type: 'string' },
    'key-file': { type: 'string', multiple: true },
    'held-here': { type: 'string' },
    restart: { type: 'string' },
    'check-unit': { type: 'string' },
    'stop-unit': { type: 'string' },
    'stop-companions': { type: 'string' },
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
  const configFile = resolve(values.config ?? '/etc/baton/validator.json');
  const config = loadGuardConfig(configFile);
  if (values.hand !== undefined) {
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
