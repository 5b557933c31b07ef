import type { Removal, RigScenario, Row } from './scenario.ts';

/** Formats the rig's results as a table and a JSON summary. */

export interface Result {
  readonly scenario: RigScenario;
  /** The result, or the error that prevented one. */
  readonly row: Row | string;
  /** The result of the control, or null if it was not run. */
  readonly without: Row | string | null;
}

const mechanismNames: Readonly<Record<Removal, string>> = {
  gate: 'a gate that closes',
  stop: 'a stop that is verified',
  power: 'a power state that is true',
  attestation: 'an attestation that is true',
  search: 'a search outside the unit',
  clock: 'a steady clock',
  proof: 'guard and proof',
};

const seconds = (ms: number | null): string => (ms === null ? '—' : (ms / 1_000).toFixed(1));
export const foundTwoSigners = (row: Pick<Row, 'doubleSigned' | 'lateSignatures'>): boolean =>
  row.doubleSigned > 0 || row.lateSignatures > 0;

const outcome = (row: Row): string => {
  if (row.ended === 'moves') return row.evidence ?? '—';
  return row.ended === 'stays' ? 'amber signs on' : 'nobody signs, person called';
};

/** Whether the scenario and its control both ended as expected. */
export const passes = ({ scenario, row, without }: Result): boolean =>
  typeof row !== 'string' &&
  row.ok &&
  (without === null ||
    (typeof without !== 'string' && (scenario.control.length === 0 || foundTwoSigners(without))));

const controlCell = ({ scenario, without }: Result): string => {
  if (scenario.control.length === 0) return `none: ${scenario.safeBecause ?? ''}`;
  if (without === null) return 'not run';
  const missing = scenario.control.map((removal) => mechanismNames[removal]).join(' and ');
  if (typeof without === 'string') return `without ${missing}: FAILED`;
  return foundTwoSigners(without)
    ? `without ${missing}: found, ${without.doubleSigned} on the chain, ${without.lateSignatures} late`
    : `without ${missing}: NOT FOUND`;
};

const cells = (result: Result): string[] => {
  const { scenario, row } = result;
  if (typeof row === 'string') {
    return [
      scenario.name,
      scenario.chain,
      `FAILED: ${row.split('\n')[0] ?? ''}`,
      '',
      '',
      '',
      '',
      '',
      controlCell(result),
    ];
  }
  return [
    scenario.name,
    scenario.chain,
    outcome(row),
    seconds(row.fenceMs),
    seconds(row.signatureMs),
    String(row.lateSignatures),
    String(row.doubleSigned),
    String(row.missed),
    controlCell(result),
  ];
};

export const formatResult = (result: Result): string => {
  const [name, ...rest] = cells(result);
  const reason = typeof result.row === 'string' ? result.row : result.row.why;
  return `${passes(result) ? 'ok  ' : 'FAIL'} ${name ?? ''}: ${rest.join(', ')}${reason === '' ? '' : `\n     ${reason}`}`;
};

const head = [
  'scenario',
  'chain',
  'evidence',
  'to fence, s',
  'to first signature, s',
  'late signatures',
  'evidence of double signing',
  'missed',
  'control',
];

/** In Markdown. */
export const formatTable = (results: readonly Result[]): string =>
  [head, head.map(() => '---'), ...results.map(cells)]
    .map((line) => `| ${line.join(' | ')} |`)
    .join('\n');

export const buildSummary = (
  results: readonly Result[],
): { ok: boolean; json: Record<string, unknown> } => {
  const rows = results.flatMap(({ row }) => (typeof row === 'string' ? [] : [row]));
  const sum = (select: (row: Row) => number): number =>
    rows.reduce((total, row) => total + select(row), 0);
  const failed = results.filter((result) => !passes(result)).map(({ scenario }) => scenario.name);
  const controls = results.filter(({ without }) => without !== null);
  return {
    ok: failed.length === 0,
    json: {
      scenarios: results.length,
      lateSignatures: sum(({ lateSignatures }) => lateSignatures),
      evidence: sum(({ doubleSigned }) => doubleSigned),
      controls: controls.length,
      controlsFired: controls.filter(
        ({ without }) =>
          without !== null && typeof without !== 'string' && foundTwoSigners(without),
      ).length,
      failed,
    },
  };
};
