import { parseProperties, type CommandResult } from '../../adapters/os/commands.ts';
import type { CompanionProblem } from '../../core/guard/companions.ts';
import { getGuardUnit } from '../../core/guard/installed-facts.ts';
import type { GuardConfig } from '../config/config.ts';

/** Reads and controls the companions' units. No call waits for a unit to start or stop. */

/** Runs `systemctl` with a time limit. It never rejects. */
export type RunSystemctl = (args: readonly string[]) => Promise<CommandResult>;

/** install.sh writes it for each companion. */
const dropInName = 'baton-companion.conf';

/**
 * With any of these, systemd would make the validator's stop wait for the companion's, or would
 * start or stop one of them together with the other.
 */
const dependencies = [
  ...['After', 'Before', 'Requires', 'Requisite', 'Wants', 'BindsTo', 'PartOf', 'Conflicts'],
  ...['RequiredBy', 'RequisiteOf', 'WantedBy', 'BoundBy', 'ConsistsOf', 'ConflictedBy'],
  ...['Upholds', 'UpheldBy', 'PropagatesStopTo', 'StopPropagatedFrom'],
];
const stateProperties = ['Id', 'LoadState', 'ActiveState', 'Job', 'InvocationID', 'DropInPaths'];

export interface UnitReading {
  /** `changing` also covers a queued job, and the pause before an automatic restart. */
  readonly activity: 'active' | 'stopped' | 'stopping' | 'changing';
  /** Differs for each start of the unit. */
  readonly invocation: string;
  /** What is wrong with the unit's definition. */
  readonly defect: CompanionProblem | null;
  /** False if starting or stopping it could affect the validator or the guard. */
  readonly isManaged: boolean;
}

const getActivity = (properties: ReadonlyMap<string, string>): UnitReading['activity'] => {
  const state = properties.get('ActiveState');
  const hasJob = !['', '0'].includes(properties.get('Job') ?? '');
  if (state === 'active' || state === 'reloading') return 'active';
  if (state === 'deactivating') return 'stopping';
  return (state === 'inactive' || state === 'failed') && !hasJob ? 'stopped' : 'changing';
};

export class CompanionUnits {
  readonly #systemctl: RunSystemctl;
  readonly #protectedUnits: readonly string[];
  readonly #guardUnit: string;

  constructor(config: GuardConfig, systemctl: RunSystemctl) {
    this.#systemctl = systemctl;
    this.#guardUnit = getGuardUnit(config);
    this.#protectedUnits = [config.unit, this.#guardUnit];
  }

  async #show(unit: string, names: readonly string[]): Promise<ReadonlyMap<string, string> | null> {
    const { exitCode, stdout } = await this.#systemctl(['show', '-p', names.join(','), unit]);
    const properties = parseProperties(stdout);
    return exitCode === 0 && properties.has('ActiveState') ? properties : null;
  }

  #findDefect(unit: string, properties: ReadonlyMap<string, string>): CompanionProblem | null {
    if (properties.get('Id') !== unit) return 'alias';
    const related = dependencies.flatMap((name) => properties.get(name)?.split(' ') ?? []);
    if (this.#protectedUnits.some((other) => related.includes(other))) return 'dependent';
    if (properties.get('LoadState') === 'masked') return 'masked';
    if (properties.get('LoadState') !== 'loaded') return 'missing';
    return properties.get('DropInPaths')?.includes(`/${dropInName}`) ? null : 'unbound';
  }

  /** Null if systemd does not respond. */
  async read(unit: string): Promise<UnitReading | null> {
    const properties = await this.#show(unit, [...stateProperties, ...dependencies]);
    if (properties === null) return null;
    const defect = this.#findDefect(unit, properties);
    return {
      activity: getActivity(properties),
      invocation: properties.get('InvocationID') ?? '',
      defect,
      isManaged: defect !== 'alias' && defect !== 'dependent',
    };
  }

  /** `running` only if no job is about to stop the guard. A fence masks it. */
  async readGuard(): Promise<'running' | 'masked' | 'absent'> {
    const properties = await this.#show(this.#guardUnit, ['LoadState', 'ActiveState', 'Job']);
    if (properties?.get('LoadState') === 'masked') return 'masked';
    const isSettled = ['', '0'].includes(properties?.get('Job') ?? '');
    return properties?.get('ActiveState') === 'active' && isSettled ? 'running' : 'absent';
  }

  /**
   * A stop replaces a start that is queued or in progress.
   * @throws Error unless systemd has accepted the job.
   */
  async request(verb: 'start' | 'stop', unit: string): Promise<void> {
    const { exitCode } = await this.#systemctl([verb, '--no-block', unit]);
    if (exitCode !== 0) throw new Error(`systemctl ${verb} ${unit} exited with code ${exitCode}`);
  }
}
