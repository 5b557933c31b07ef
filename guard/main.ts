import { statfsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { ArbiterStore } from '../adapters/aws/arbiter.ts';
import { guardDynamo, kms } from '../adapters/aws/clients.ts';
import { Keys } from '../adapters/aws/keys.ts';
import { LeaseStore } from '../adapters/aws/lease.ts';
import { MemberStore } from '../adapters/aws/members.ts';
import { createRecords } from '../adapters/aws/records.ts';
import { TableCheck } from '../adapters/aws/table.ts';
import type { Driver, DriverOptions } from '../chains/driver.ts';
import type { MemberDriver, MemberDriverOptions } from '../chains/member-driver.ts';
import { invalidateTermRecord } from '../chains/term-record.ts';
import { getChain } from '../chains/registry.ts';
import { StateFile } from '../chains/watermark-file.ts';
import { explainTiming } from '../core/config/check-timing.ts';
import { BatonError } from '../core/errors.ts';
import type { ClientInfo } from '../core/guard/client.ts';
import type { NodeReport } from '../core/safety/report.ts';
import type { TableFacts } from '../core/safety/table-identity.ts';
import { durationMs } from '../core/safety/time.ts';
import { randomHex, systemClock } from '../adapters/os/clock.ts';
import { answerOf } from './check.ts';
import { launchOf, watchClient } from './client-watch.ts';
import { isGuardSigner, loadGuardConfig, type GuardConfig } from './config.ts';
import { credentialsOf } from './credentials.ts';
import { Guard } from './guard.ts';
import { lockGuard } from './lock.ts';
import { thisMachine } from './machine-facts.ts';
import { MemberGuard } from './member-guard.ts';
import { memberKeyOf } from './member-key.ts';
import { MemberTable } from './member-table.ts';
import { privateKeyOf } from './peers/config.ts';
import { Peers } from './peers/peers.ts';
import { isDrill, refuseUnsafe } from './preflight.ts';
import { createCommandRunner } from './programs.ts';
import { Reporter } from './report.ts';
import { restart } from './restart.ts';
import { ServiceNotify } from './systemd-notify.ts';
import { homeOf } from './table-file.ts';
import { keepTerm, termSeen } from './term-file.ts';
import { createValidatorUnit } from './unit-host.ts';
import type { ValidatorUnit } from './validator-unit.ts';
import { guardVersion } from './version.ts';
import { loopLimits, Watchdog } from './watchdog.ts';
import { WriterFile, placeOf } from './writer-file.ts';

const say = (sentence: string): void => {
  process.stdout.write(`${JSON.stringify({ at: systemClock.epochMs(), guard: sentence })}\n`);
};

const diskFreeBytes = (folder: string): number | null => {
  try {
    const { bavail, bsize } = statfsSync(folder);
    return bavail * bsize;
  } catch {
    return null;
  }
};

/**
 * Without one no call would leave, and a guard that cannot read the lease is of no use: it says so
 * at once.
 */
const regionOf = (config: GuardConfig): string => {
  const region = config.region ?? process.env['AWS_REGION'];
  if (region !== undefined && region !== '') return region;
  throw new BatonError(
    'ConfigInvalid',
    'region is not set: expected the Region of the lease table',
    {
      field: 'region',
      fix: 'Add "region" to the configuration of the guard.',
    },
  );
};

const longestRestartMs = durationMs(30_000);
let saidWaiting = false;

/**
 * At start without an answer from the table: it holds nothing and waits, which is no hang that
 * systemd must end.
 */
const waitsForTable = (watchdog: Watchdog): void => {
  watchdog.feed();
  if (!saidWaiting) say('The table has not answered yet; nothing is held or signed until it does.');
  saidWaiting = true;
};

const openUnit = (config: GuardConfig): ValidatorUnit =>
  createValidatorUnit(config, { isSandboxed: !isDrill(config, process.env['BATON_ROOT']) });

type Runs = Pick<Guard, 'run'>;

/**
 * What the guard of either custody stands on.
 * @param startAnew ends this guard, and systemd starts the next.
 */
const partsOf = (config: GuardConfig, notify: ServiceNotify, startAnew: () => void) => {
  const region = regionOf(config);
  const caller = credentialsOf(config, region, say);
  const table = {
    client: guardDynamo(config.timing.readTimeoutMs, { region, ...caller }),
    table: config.table,
  };
  const records = createRecords(table);
  const lease = new LeaseStore(table);
  const { stateDir } = config.paths;
  const keys = new Keys({ client: kms({ region, ...caller }), keyId: config.keyId });
  const state = new StateFile(join(config.paths.stateDir, 'watermark.json'));
  const watchdog = new Watchdog({
    clock: systemClock,
    limits: loopLimits(config.timing),
    say,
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
    onReplaced: startAnew,
  });
  const tell = async (id: string): Promise<void> => {
    if (config.custody === 'gate') await memberTable.requireRecorded(id, timeout());
    await records.writeRest(config, { table: id, term: termSeen(stateDir) }, timeout());
  };
  const unit = openUnit(config);
  const signingUnit = isGuardSigner(config) ? undefined : unit;
  const reporter = new Reporter({
    config,
    clock: systemClock,
    writer: randomHex(16),
    memory: new WriterFile({ stateDir: config.paths.stateDir, place: placeOf() }),
    forget: () => {
      state.remove();
      invalidateTermRecord(config.paths.stateDir);
    },
    read: (signal) => records.readReport(config.validator, config.node, signal),
    write: (report, over, signal) => records.writeReport(report, over, signal),
    mark: (report, rival, signal) => records.markRival(report, rival, signal),
    confirmStop: signingUnit && (() => signingUnit.confirmStop()),
    diskFreeBytes: () => diskFreeBytes(config.paths.stateDir),
    pause: (signal) => {
      waitsForTable(watchdog);
      return systemClock.sleep(durationMs(500), signal);
    },
    timeout,
    home: () => homeOf({ stateDir, say, identity, tell }),
    // With custody gate there is none.
    readLease: async (signal) =>
      config.custody === 'gate' ? undefined : lease.read(config.validator, signal),
    termSeen: () => termSeen(stateDir),
    onWentBack: startAnew,
  });
  const withClientWatch = (guard: Runs): Runs => ({
    run: async (signal) => {
      const check = await getChain({ id: config.validator, chain: config.chain }).clientCheck?.();
      const watch = {
        chain: config.chain,
        clock: systemClock,
        launch: () => launchOf(unit, config.unit),
        log: say,
        audit: signingUnit && (() => signingUnit.audit()),
        write: (seen: ClientInfo) => records.writeClient(config, seen, timeout()),
      };
      await Promise.all([guard.run(signal), watchClient({ ...watch, check }, signal)]);
    },
  });
  const ring = (report: NodeReport): Promise<void> => records.journal.ring(report, timeout());
  return {
    caller,
    table,
    lease,
    keys,
    state,
    watchdog,
    reporter,
    ring,
    memberTable,
    withClientWatch,
    unit,
    signingUnit,
  };
};

const guardOf = (
  config: GuardConfig,
  notify: ServiceNotify,
  { driverOf, startAnew }: { driverOf: (options: DriverOptions) => Driver; startAnew: () => void },
): Runs => {
  const { lease, keys, state, watchdog, reporter, ring, withClientWatch, unit, signingUnit } =
    partsOf(config, notify, startAnew);
  const { peers } = config;
  const guard = new Guard({
    config,
    peers:
      peers &&
      new Peers({
        config: { ...config, peers },
        clock: systemClock,
        reporter,
        privateKey: privateKeyOf(peers.keyFile),
        say,
      }),
    clock: systemClock,
    reporter,
    ring,
    say,
    unit: signingUnit,
    driver: (maySign) =>
      driverOf({
        config,
        state,
        clock: systemClock,
        systemctl: unit,
        isStopConfirmed: () => unit.isStopConfirmed(),
        maySign,
        unitUid: () => unit.uid(config.unit),
        containerUid: () => unit.containerUid(),
      }),
    keepTerm: (term) => {
      keepTerm(config.paths.stateDir, term);
    },
    readLease: (signal) => lease.read(config.validator, signal),
    peekLease: (signal) => lease.peek(config.validator, signal),
    openKey: (found, signal) => {
      if (!found.sealed || found.sealed.node !== config.node || found.sealed.term !== found.term) {
        throw new BatonError('KeyMissing', `no key is sealed for this node in term ${found.term}`, {
          fix: `baton failover ${config.validator}`,
        });
      }
      return keys.open({ sealed: found.sealed, validator: config.validator }, signal);
    },
    onCycle: (loop) => {
      watchdog.beat(loop);
    },
    // Not before: what systemd starts after the guard must not find an earlier life still signing.
    onDemoted: () => {
      notify.send('READY=1');
    },
  });
  return withClientWatch(guard);
};

/**
 * Custody `gate`: the key while this node is a member; every signature is the arbiter's to decide.
 */
const memberGuardOf = (
  config: GuardConfig,
  notify: ServiceNotify,
  {
    driverOf,
    publicKey,
    startAnew,
  }: {
    driverOf: (options: MemberDriverOptions) => MemberDriver;
    publicKey: string | null;
    startAnew: () => void;
  },
): Runs => {
  const { caller, table, keys, state, watchdog, reporter, memberTable, withClientWatch, unit } =
    partsOf(config, notify, startAnew);
  const arbiter = new ArbiterStore(table);
  const guard = new MemberGuard({
    config,
    clock: systemClock,
    reporter,
    say,
    driver: (maySign) =>
      driverOf({
        config,
        state,
        clock: systemClock,
        maySign: () => maySign() && memberTable.isCurrent(),
        unitUid: () => unit.uid(config.unit),
        containerUid: () => unit.containerUid(),
        claim: (claim, signal) => arbiter.claim(claim, signal),
        look: ({ validator: of, lane }, signal) => arbiter.read(of, signal, lane),
        restart: () => unit.restart(config.unit),
      }),
    readMember: (signal) => memberTable.read(signal),
    openKey: memberKeyOf({ config, keys, publicKey, caller }),
    onCycle: (loop) => {
      watchdog.beat(loop);
    },
    onDemoted: () => {
      notify.send('READY=1');
    },
  });
  return withClientWatch(guard);
};

/** For planned work beside the guard that runs: it activates and demotes nothing. */
const driverFor = async (config: GuardConfig): Promise<Driver> => {
  const driverOf = await getChain({ id: config.validator, chain: config.chain }).driver();
  const state = new StateFile(join(config.paths.stateDir, 'watermark.json'));
  return driverOf({
    config,
    state,
    clock: systemClock,
    systemctl: openUnit(config),
    maySign: () => false,
  });
};

/** The guard of the custody that its file names. */
const guardFor = async (
  config: GuardConfig,
  notify: ServiceNotify,
  startAnew: () => void,
): Promise<Runs> => {
  const chain = getChain({ id: config.validator, chain: config.chain });
  if (config.custody === 'gate' && chain.memberDriver) {
    const driverOf = await chain.memberDriver();
    const publicKey = chain.getPublicKey(config.chain);
    return memberGuardOf(config, notify, { driverOf, publicKey, startAnew });
  }
  const createDriver = await chain.driver();
  const run = isDrill(config, process.env['BATON_ROOT'])
    ? undefined
    : await createCommandRunner(config, thisMachine);
  const driverOf = (options: DriverOptions): Driver => createDriver({ ...options, run });
  return guardOf(config, notify, { driverOf, startAnew });
};

const main = async (): Promise<void> => {
  const asked = {
    version: { type: 'boolean' },
    'check-config': { type: 'string' },
    'key-file': { type: 'string', multiple: true },
    'held-here': { type: 'string' },
    restart: { type: 'string' },
    'check-unit': { type: 'string' },
    'stop-unit': { type: 'string' },
  } as const;
  const { values } = parseArgs({ options: { config: { type: 'string' }, ...asked } });
  const answer = await answerOf(values, () => systemClock.timeout(durationMs(5_000)), guardVersion);
  if (answer !== null) {
    process.stdout.write(answer);
    return;
  }
  const configFile = resolve(values.config ?? '/etc/baton/validator.json');
  const config = loadGuardConfig(configFile);
  if (values.restart !== undefined) {
    say(
      await restart(
        { config, how: values.restart, driver: await driverFor(config) },
        systemClock.timeout(longestRestartMs),
      ),
    );
    return;
  }
  const notify = new ServiceNotify();
  const controller = new AbortController();
  for (const name of ['SIGTERM', 'SIGINT'] as const) {
    process.once(name, () => {
      controller.abort();
    });
  }
  say(`Guard of ${config.validator} on ${config.node}: ${explainTiming(config.timing).sentence}`);
  if (isDrill(config, process.env['BATON_ROOT']))
    say('This is a drill: the machine checks are skipped.');
  else await refuseUnsafe({ config, configFile, as: 'guard', machine: thisMachine });
  lockGuard({
    validator: config.validator,
    stateDir: config.paths.stateDir,
    root: process.env['BATON_ROOT'] ?? '/',
  });
  const guard = await guardFor(config, notify, () => {
    controller.abort();
  });
  await guard.run(controller.signal);
  notify.send('STOPPING=1');
  say('Stopped: holds nothing.');
};

main().catch((error: unknown) => {
  say(
    error instanceof BatonError
      ? `${error.code}: ${error.message} Next: ${error.fix}`
      : `Unexpected: ${String(error)}`,
  );
  // Open connections would keep a guard alive that guards nothing; the validator's unit ends with
  // it.
  process.exit(1);
});
