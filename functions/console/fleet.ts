import { formatUtc } from '../../core/safety/time.ts';
import {
  needsAttention,
  getSeverityRank,
  worstFirst,
  byName,
  buildCards,
  type Card,
} from '../../core/view/fleet.ts';
import { levels, type Level } from '../../core/view/findings.ts';
import { signerLabel } from '../../core/view/signing-status.ts';
import type { ValidatorStatus } from '../../core/view/status.ts';
import { html, type Html } from './html.ts';
import { link, type Mode, runbookLink } from './links.ts';
import {
  truncate,
  columns,
  command,
  readinessTag,
  healthTag,
  levelTag,
  levelSigns,
  tag,
  relativeTime,
} from './parts.ts';
import { renderDrains } from './drains.ts';
import { renderRowConditions } from './duty-health.ts';
import { renderFinding, renderIncident } from './card.ts';
import { renderVitals } from './vitals.ts';
import { lazyRenderThreshold, matchesWords, renderSearchForm } from './search-form.ts';
import type { FleetFilter, FleetView } from '../../core/view/failover.ts';

/**
 * Renders the fleet page: first the validators that need attention, then a table of all of them.
 */

/** Any others appear at the top of the table. */
const maxCards = 12;
const maxFindings = 3;

const maxListed = 20;
const maxRowsWithDuties = 200;

const filters: Readonly<
  Record<FleetFilter['show'], readonly [words: string, is: (row: ValidatorStatus) => boolean]>
> = {
  all: ['All', () => true],
  attention: ['Needs attention', needsAttention],
  stuck: ['Could not fail over', ({ couldMove: { answer } }) => answer !== 'yes'],
  waiting: ['Waiting for you', ({ waits }) => waits !== null],
};

/** The text that the search field matches against. */
const getSearchText = (row: ValidatorStatus): string =>
  [
    row.validator,
    row.chain,
    row.nodes.find(({ holder }) => holder)?.name ?? '',
    row.health,
    row.duty?.status ?? '',
    row.phase ?? '',
    row.paused ? 'paused' : '',
    row.waits ? 'waits' : '',
    row.away ? 'away' : '',
  ]
    .join(' ')
    .toLowerCase();

const comparators: Readonly<
  Record<FleetFilter['sort'], (a: ValidatorStatus, b: ValidatorStatus) => number>
> = {
  attention: worstFirst,
  name: byName,
  last: (a, b) => (b.last?.atMs ?? 0) - (a.last?.atMs ?? 0) || byName(a, b),
};

const matchesFilter = (row: ValidatorStatus, { find, show }: FleetFilter): boolean =>
  filters[show][1](row) && matchesWords(getSearchText(row), find);

const renderValidatorLink = (mode: Mode, { validator }: ValidatorStatus): Html =>
  link(mode, { page: 'validator', validator }, validator);

/** A card for several validators lists them, and shows the first as an example. */
const renderCard = (mode: Mode, { title, members }: Card): Html => {
  const [row] = members;
  const others = members.length > maxListed && html`and ${members.length - maxListed} more`;
  return html`<li class="card ${levelSigns[row.level][1]}">
    <h3>${title ?? renderValidatorLink(mode, row)} ${levelTag(row.level)}</h3>
    ${title !== null && html`<p class="names">${members.slice(0, maxListed).map((member) => html`${renderValidatorLink(mode, member)} `)}${others}</p>`}
    <p>${row.headline}</p>
    ${renderIncident(mode, row)}
    ${row.remarks.slice(1, maxFindings).map((finding) => renderFinding(mode, finding))}
    ${row.remarks.length > maxFindings && html`<p class="dim">and ${row.remarks.length - maxFindings} more on its page</p>`}
  </li>`;
};

const renderAttention = (mode: Mode, { rows, drains }: FleetView): Html | null => {
  const groups = buildCards(rows);
  if (groups.length === 0) {
    if (drains === null || drains.some(({ level }) => level !== 'note')) return null;
    return html`<p class="rest">
      <span class="t good"><i aria-hidden="true">✓</i>Nothing needs attention.</span>
    </p>`;
  }
  const more = groups.slice(maxCards).flatMap(({ members }) => members).length;
  return html`<section aria-labelledby="bt-need">
    <h2 id="bt-need">Needs attention <b class="n">${rows.filter(needsAttention).length}</b></h2>
    <ul class="cards wide">
      ${groups.slice(0, maxCards).map((group) => renderCard(mode, group))}
    </ul>
    ${more > 0 && html`<p class="dim">${more} more are at the top of the table.</p>`}
  </section>`;
};

const renderLastMove = (mode: Mode, { last, stage }: ValidatorStatus, atMs: number): Html => {
  if (stage === 'watch') return html`<span class="dim">No nodes</span>`;
  if (stage === 'prepare') return html`<span class="dim">Prepared</span>`;
  if (!last) return html`<span class="dim">Never failed over</span>`;
  const ago = link(
    mode,
    { page: 'failover', execution: last.execution },
    relativeTime(last.atMs, atMs),
  );
  return html`<span class="k">Failed over </span>${ago}<small
      >${formatUtc(last.atMs).slice(0, 10)}</small
    >`;
};

/** A long table shows only what is wrong, and no figures, so that it fits into a widget. */
const renderDuties = (row: ValidatorStatus, atMs: number, isLarge: boolean): Html | null => {
  const { duty } = row;
  const conditions = duty?.conditions.length ? renderRowConditions(duty, atMs) : null;
  if (isLarge && conditions === null) return null;
  return html`<td role="cell" class="duty">${!isLarge && renderVitals(row)}${conditions}</td>`;
};

const renderRow = (
  mode: Mode,
  row: ValidatorStatus,
  {
    atMs,
    hidden,
    isLarge,
  }: { readonly atMs: number; readonly hidden: boolean; readonly isLarge: boolean },
): Html => {
  const { couldMove, waits, last } = row;

  const kinds = (Object.keys(filters) as FleetFilter['show'][])
    .filter((show) => filters[show][1](row))
    .join(' ');
  return html`<tr
    role="row"
    class="${row.level}"
    data-find="${getSearchText(row)}"
    data-show="${kinds}"
    data-need="${getSeverityRank(row)}"
    data-last="${last?.atMs ?? 0}"
    ${hidden && html` hidden`}
  >
    <th role="rowheader" scope="row">
      ${link(mode, { page: 'validator', validator: row.validator }, row.validator)}<small
        >${row.chain}</small
      >
    </th>

    <td role="cell">
      ${healthTag(row.health)}${row.paused && html` <span class="t dim"><i aria-hidden="true">‖</i>paused</span>`}
    </td>
    <td role="cell">
      <span class="k">${signerLabel}: </span
      >${row.signer}${row.away && html`<small>away from ${row.away.preferred.name}</small>`}
    </td>
    <td role="cell" ${waits === null && html` class="none"`}>
      ${waits ? html`${tag('▲', 'wait', waits.purpose)} ${command(waits.command)}` : html`<span class="dim">nothing</span>`}
    </td>
    <td role="cell">
      <span class="k">Fail over </span>${readinessTag(couldMove)}
      <span class="dim">${truncate(couldMove.reason)}</span>
    </td>
    <td role="cell">${renderLastMove(mode, row, atMs)}</td>
    ${renderDuties(row, atMs, isLarge)}
  </tr> `;
};

const renderForm = (mode: Mode, rows: readonly ValidatorStatus[], filter: FleetFilter): Html =>
  renderSearchForm(mode, filter, {
    show: Object.entries(filters).map(([show, [label, matches]]) => [
      show,
      `${label} (${rows.filter(matches).length})`,
    ]),
    sort: [
      ['attention', 'urgency'],
      ['name', 'name'],
      ['last', 'last failover'],
    ],
  });

const renderTable = (mode: Mode, view: FleetView, filter: FleetFilter): Html => {
  const matching = view.rows
    .filter((row) => matchesFilter(row, filter))
    .toSorted(comparators[filter.sort]);
  // The browser page filters rows with a script. A widget has no script, so it gets only the
  // matching rows.
  const rows = mode.kind === 'page' ? view.rows.toSorted(comparators[filter.sort]) : matching;
  const shown = new Set(matching);
  const isLarge = rows.length > maxRowsWithDuties;
  return html`<section aria-labelledby="bt-all">
    <h2 id="bt-all">Validators <b class="n">${view.rows.length}</b></h2>
    ${renderForm(mode, view.rows, filter)}
    <p id="bt-count" class="dim" role="status">
      Showing ${matching.length} of ${view.rows.length}.
    </p>
    <table class="fleet${rows.length > lazyRenderThreshold && ' long'}" role="table">
      <caption>
        Each validator, its health and its open request
      </caption>
      <thead role="rowgroup">
        <tr role="row">
          ${columns('Validator', 'Health', signerLabel, 'Waits for you', 'Could fail over now', 'Last failover')}
          ${columns('Duty health')}
        </tr>
      </thead>
      <tbody role="rowgroup">
        ${rows.map((row) => renderRow(mode, row, { atMs: view.atMs, hidden: !shown.has(row), isLarge }))}
      </tbody>
    </table>
  </section>`;
};

/** The content of the `main` element. */
export const renderFleetBody = (mode: Mode, view: FleetView, filter: FleetFilter): Html => {
  if (view.rows.length === 0) {
    return html`<p>Nothing is watched yet.</p>
      <p>${command('baton apply validators.yaml')}</p>`;
  }
  const reason =
    view.watchAlive === null
      ? 'There is no record of the last watch round.'
      : 'The watch is not running.';
  return html`${view.watchAlive !== true && html`<p class="banner warn"><b>? Health is unknown.</b> ${reason} ${runbookLink(mode, 'WatcherSilent')}</p>`}
  ${view.frozen !== null && html`<p class="banner warn">${view.frozen} ${command('baton breaker')}</p>`}
  ${
    view.silentWatchers.length > 0 &&
    html`<p class="banner warn">
      <b>! Silent: ${view.silentWatchers.join(', ')}.</b> The other watchers cover its validators.
      ${runbookLink(mode, 'WatcherSilent')}
    </p>`
  }
  ${view.dryRun && html`<p class="banner"><b>‖ Dry run.</b> Baton reports what it would do and moves nothing.</p>`}
  ${renderAttention(mode, view)} ${renderDrains(view)} ${renderTable(mode, view, filter)}`;
};

export const getWorstLevel = (rows: readonly ValidatorStatus[]): Level =>
  levels.find((level) => rows.some((row) => row.level === level)) ?? 'calm';
