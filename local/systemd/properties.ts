import { constants } from 'node:os';
import type { UnitCommand, UnitDefinition } from './definition.ts';
import type { Properties } from './host.ts';
import type { Service } from './service.ts';
import type { Systemd } from './systemd.ts';

/** What `systemctl show` prints. */

export const oldestVersion = 239;
const defaults = {
  Type: 'simple',
  Restart: 'no',
  KillMode: 'control-group',
  SendSIGKILL: 'yes',
  User: '',
  Group: '',
  PAMName: '',
};
const lists = ['Environment', 'SupplementaryGroups', 'Wants', 'After', 'Before', 'PartOf'];
const commands = ['Condition', 'StartPre', 'Start', 'StartPost', 'Stop', 'StopPost'].map(
  (step) => `Exec${step}`,
);

const yesOrNo = (value: boolean): string => (value ? 'yes' : 'no');

const formatCommand = ({ argv, ignoresFailure }: UnitCommand): string =>
  `{ path=${argv[0]} ; argv[]=${argv.join(' ')} ; ignore_errors=${yesOrNo(ignoresFailure)} ; pid=0 }`;

const formatEnvironmentFile = (setting: string): string =>
  `${setting.replace(/^-/, '')} (ignore_errors=${yesOrNo(setting.startsWith('-'))})`;

const describeDefinition = (definition: UnitDefinition): Properties => ({
  LoadState: definition.loadState,
  FragmentPath: definition.paths[0] ?? '',
  DropInPaths: definition.paths.slice(1).join(' '),
  Transient: yesOrNo(definition.paths[0]?.startsWith('/run/systemd/transient/') === true),
  Slice: definition.loadState === 'loaded' ? 'system.slice' : '',
  RemainAfterExit: yesOrNo(definition.isOn('RemainAfterExit')),
  EnvironmentFiles: definition.list('EnvironmentFile').map(formatEnvironmentFile),
  ...Object.fromEntries(
    Object.entries(defaults).map(([name, value]) => [name, definition.get(name) ?? value]),
  ),
  ...Object.fromEntries(lists.map((name) => [name, definition.list(name).join(' ')])),
  ...Object.fromEntries(
    commands.map((name) => [name, definition.listCommands(name).map(formatCommand)]),
  ),
});

const describeState = (systemd: Systemd, service: Service): Properties => {
  const { name, mainStatus, timesUs, invocations, processes } = service;
  const { boot, version = oldestVersion } = systemd.host;
  const invocation = [boot, invocations].map((part) => String(part).padStart(16, '0')).join('');
  return {
    Id: name,
    ActiveState: service.activeState,
    SubState: service.subState,
    UnitFileState: service.isEnabled ? 'enabled' : 'disabled',
    Result: service.result,
    NRestarts: service.restarts,
    Job: systemd.getJob(name)?.id ?? '',
    InvocationID: invocations === 0 ? '' : invocation,
    MainPID: service.main?.pid ?? 0,
    UID: '[not set]',
    TasksCurrent: processes.length || (version < 240 ? '18446744073709551615' : '[not set]'),
    ControlGroup: processes.length === 0 ? '' : `/system.slice/${name}`,
    ExecMainStatus: typeof mainStatus === 'number' ? mainStatus : constants.signals[mainStatus],
    ExecMainStartTimestampMonotonic: timesUs.mainStart,
    ExecMainExitTimestampMonotonic: timesUs.mainExit,
    ActiveExitTimestampMonotonic: timesUs.activeExit,
    InactiveExitTimestampMonotonic: timesUs.inactiveExit,
    ConditionResult: yesOrNo(service.isConditionMet),
    ConditionTimestampMonotonic: timesUs.condition,
  };
};

/** Simulated guards poll thousands of times in each run. */
const described = new WeakMap<UnitDefinition, Properties>();

/** Returns `Name=value` lines. An unknown name has none, and no names stand for all. */
export const showProperties = (
  systemd: Systemd,
  unit: string,
  names: readonly string[] = [],
): string[] => {
  const service = systemd.getService(unit);
  const { definition } = service;
  const settings = described.get(definition) ?? describeDefinition(definition);
  described.set(definition, settings);
  const state = describeState(systemd, service);
  const machine = systemd.host.getProperties?.(unit) ?? {};
  const lines: string[] = [];
  for (const name of names.length > 0 ? names : Object.keys({ ...state, ...settings })) {
    const value = machine[name] ?? state[name] ?? settings[name] ?? [];
    for (const item of typeof value === 'object' ? value : [value]) lines.push(`${name}=${item}`);
  }
  return lines;
};
