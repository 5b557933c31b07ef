import { parseUnitSettings, splitWords } from '../../adapters/os/unit-syntax.ts';

export interface UnitFile {
  readonly path: string;
  readonly text: string;
}

export interface UnitCommand {
  readonly argv: readonly string[];
  readonly ignoresFailure: boolean;
}

const timeUnitsMs: Readonly<Record<string, number>> = { ms: 1, s: 1_000, min: 60_000 };
const defaultTimeoutMs = 90_000;

/** What a unit's file and its drop-ins say. A masked unit has no settings, even while it runs. */
export class UnitDefinition {
  static readonly masked = new UnitDefinition([], 'masked');
  static readonly missing = new UnitDefinition([], 'not-found');
  readonly loadState: string;
  readonly paths: readonly string[];
  readonly #settings: ReadonlyMap<string, readonly string[]>;

  constructor(files: readonly UnitFile[], loadState = 'loaded') {
    const texts = files.map(({ text }) => text);
    this.loadState = loadState;
    this.paths = files.map(({ path }) => path);
    this.#settings = parseUnitSettings(texts, ['Unit', 'Service']);
  }

  list(name: string): readonly string[] {
    return this.#settings.get(name) ?? [];
  }

  get(name: string): string | undefined {
    return this.list(name).at(-1);
  }

  isOn(name: string): boolean {
    return ['yes', 'true', 'on', '1'].includes(this.get(name) ?? '');
  }

  listWords(name: string): string[] {
    return this.list(name).flatMap(splitWords);
  }

  listCommands(name: string): UnitCommand[] {
    return this.list(name).map((line) => ({
      argv: splitWords(line.replace(/^[-+!:]+/, '')),
      ignoresFailure: /^[+!:]*-/.test(line),
    }));
  }

  getMs(name: string, defaultMs: number): number {
    const value = this.get(name);
    if (value === undefined) return defaultMs;
    if (value === 'infinity') return Infinity;
    const [, amount, unit = 's'] = /^([\d.]+)([a-z]+)?$/.exec(value) ?? [];
    const lengthMs = Number(amount) * (timeUnitsMs[unit] ?? NaN);
    if (Number.isNaN(lengthMs)) throw new TypeError(`${name}=${value}: use ms, s or min`);
    return lengthMs;
  }

  getTimeoutMs(phase: 'Start' | 'Stop'): number {
    const isUnlimited = phase === 'Start' && this.get('Type') === 'oneshot';
    const sharedMs = this.getMs('TimeoutSec', isUnlimited ? Infinity : defaultTimeoutMs);
    return this.getMs(`Timeout${phase}Sec`, sharedMs) || Infinity;
  }

  /** Every plain check must pass, and one of those that begin with `|`. */
  passes(kind: 'Condition' | 'Assert', exists: (path: string) => boolean): boolean {
    const checks = this.list(`${kind}PathExists`);
    const holds = (check: string): boolean =>
      exists(check.replace(/^\|?!?/, '')) !== /^\|?!/.test(check);
    const triggers = checks.filter((check) => check.startsWith('|'));
    const required = checks.filter((check) => !check.startsWith('|'));
    return required.every(holds) && (triggers.length === 0 || triggers.some(holds));
  }
}
