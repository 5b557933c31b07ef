import { utcOf } from '../../core/safety/time.ts';
import {
  needsAttention,
  rankOf,
  worstFirst,
  byName,
  cardsOf,
  type Card,
} from '../../core/view/fleet.ts';
import { levels, type Level } from '../../core/view/remarks.ts';
import { signerLabel } from '../../core/view/standing.ts';
import type { ValidatorStatus } from '../../core/view/status.ts';
import { html, type Html } from './html.ts';
import { link, type Mode, runbookLink } from './links.ts';
import {
  clipped,
  columns,
  command,
  couldTag,
  healthTag,
  levelTag,
  levelSigns,
  tag,
  when,
} from './parts.ts';
import { remarkLines, outageLines } from './remark.ts';
import type { FleetFilter, FleetView } from '../../core/view/failover.ts';

/** The page of the whole fleet: what needs somebody first, then all of it in one table. */

export const everything: FleetFilter = { find: '', show: 'all', sort: 'attention' };
/** More stand in the table, first of all. */
const mostCards = 12;
const mostRemarks = 3;
/** From here on rows are drawn when they come into sight. */
const longFleet = 60;

const mostNamed = 20;

const shows: Readonly<
  Record<FleetFilter['show'], readonly [words: string, is: (row: ValidatorStatus) => boolean]>
> = {
  all: ['All', () => true],
  attention: ['Needs attention', needsAttention],
  stuck: ['Could not fail over', ({ couldMove: { answer } }) => answer !== 'yes'],
  waiting: ['Wait for you', ({ waits }) => waits !== null],
};

/** What a row can be found by. */
const findable = (row: ValidatorStatus): string =>
  [
    row.validator,
    row.chain,
    row.nodes.find(({ holder }) => holder)?.name ?? '',
    row.health,
    row.phase ?? '',
    row.paused ? 'paused' : '',
    row.waits ? 'waits' : '',
  ]
    .join(' ')
    .toLowerCase();

const orders: Readonly<
  Record<FleetFilter['sort'], (a: ValidatorStatus, b: ValidatorStatus) => number>
> = {
  attention: worstFirst,
  name: byName,
  last: (a, b) => (b.last?.atMs ?? 0) - (a.last?.atMs ?? 0) || byName(a, b),
};

const isFound = (row: ValidatorStatus, { find, show }: FleetFilter): boolean =>
  shows[show][1](row) &&
  find
    .toLowerCase()
    .split(/\s+/)
    .every((word) => findable(row).includes(word));

const named = (mode: Mode, { validator }: ValidatorStatus): Html =>
  link(mode, { page: 'validator', validator }, validator);

/** A card of many names them, and goes on with the first as their example. */
const card = (mode: Mode, { title, members }: Card): Html => {
  const [row] = members;
  const others = members.length > mostNamed && html`and ${members.length - mostNamed} more`;
  return html`<li class="card ${levelSigns[row.level][1]}">
    <h3>${title ?? named(mode, row)} ${levelTag(row.level)}</h3>
    ${title !== null && html`<p class="names">${members.slice(0, mostNamed).map((one) => html`${named(mode, one)} `)}${others}</p>`}
    <p>${row.headline}</p>
    ${outageLines(row)} ${row.remarks.slice(0, mostRemarks).map((one) => remarkLines(mode, one))}
    ${row.remarks.length > mostRemarks && html`<p class="dim">and ${row.remarks.length - mostRemarks} more on its page</p>`}
  </li>`;
};

const attention = (mode: Mode, rows: readonly ValidatorStatus[]): Html => {
  const needing = cardsOf(rows);
  if (needing.length === 0) {
    return html`<p class="rest">
      <span class="t good"><i aria-hidden="true">✓</i>Nothing needs attention.</span>
    </p>`;
  }
  const more = needing.slice(mostCards).flatMap(({ members }) => members).length;
  return html`<section aria-labelledby="bt-need">
    <h2 id="bt-need">Needs attention <b class="n">${rows.filter(needsAttention).length}</b></h2>
    <ul class="cards">
      ${needing.slice(0, mostCards).map((one) => card(mode, one))}
    </ul>
    ${more > 0 && html`<p class="dim">${more} more are at the top of the table.</p>`}
  </section>`;
};

const lastMove = (mode: Mode, { last }: ValidatorStatus, atMs: number): Html => {
  if (!last) return html`<span class="dim">Never failed over</span>`;
  const ago = link(mode, { page: 'failover', execution: last.execution }, when(last.atMs, atMs));
  return html`<span class="k">Failed over </span>${ago}<small
      >${utcOf(last.atMs).slice(0, 10)}</small
    >`;
};

const lineOf = (mode: Mode, row: ValidatorStatus, atMs: number, hidden: boolean): Html => {
  const { couldMove: could, waits, last } = row;

  const kinds = (Object.keys(shows) as FleetFilter['show'][])
    .filter((show) => shows[show][1](row))
    .join(' ');
  return html`<tr
    role="row"
    class="${row.level}"
    data-find="${findable(row)}"
    data-show="${kinds}"
    data-need="${rankOf(row)}"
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
    <td role="cell"><span class="k">${signerLabel}: </span>${row.signer}</td>
    <td role="cell" ${waits === null && html` class="none"`}>
      ${waits ? html`${tag('▲', 'wait', waits.purpose)} ${command(waits.command)}` : html`<span class="dim">nothing</span>`}
    </td>
    <td role="cell">
      <span class="k">Fail over </span>${couldTag(could)}
      <span class="dim">${clipped(could.reason)}</span>
    </td>
    <td role="cell">${lastMove(mode, row, atMs)}</td>
  </tr> `;
};

const options = (
  chosen: string,
  all: readonly (readonly [value: string, words: string])[],
): Html[] =>
  all.map(
    ([value, words]) =>
      html`<option value="${value}" ${value === chosen && html` selected`}>${words}</option>`,
  );

const search = (mode: Mode, rows: readonly ValidatorStatus[], asked: FleetFilter): Html => {
  const counts = (Object.keys(shows) as FleetFilter['show'][]).map(
    (show) => [show, `${shows[show][0]} (${rows.filter(shows[show][1]).length})`] as const,
  );
  const fields = html`<label
      >Find
      <input
        type="search"
        name="find"
        value="${asked.find}"
        maxlength="80"
        autocomplete="off"
        spellcheck="false"
    /></label>
    <label
      >Show
      <select name="show">
        ${options(asked.show, counts)}
      </select></label
    >
    <label
      >Sort by
      <select name="sort">
        ${options(asked.sort, [
          ['attention', 'need'],
          ['name', 'name'],
          ['last', 'last failover'],
        ])}
      </select></label
    >`;
  if (mode.kind === 'widget') {
    return html`<form class="find">
      ${fields} <span class="btn">${link(mode, { page: 'fleet' }, 'Show')}</span>
    </form>`;
  }
  return html`<form class="find" role="search" method="get" action="/">
    ${fields}<button type="submit">Show</button>
  </form>`;
};

const table = (mode: Mode, view: FleetView, asked: FleetFilter): Html => {
  const found = view.rows.filter((row) => isFound(row, asked)).toSorted(orders[asked.sort]);
  // A page filters what it has; a widget has no script, so it is given no more than was asked for.
  const rows = mode.kind === 'page' ? view.rows.toSorted(orders[asked.sort]) : found;
  const shown = new Set(found);
  return html`<section aria-labelledby="bt-all">
    <h2 id="bt-all">Validators <b class="n">${view.rows.length}</b></h2>
    ${search(mode, view.rows, asked)}
    <p id="bt-count" class="dim" role="status">Showing ${found.length} of ${view.rows.length}.</p>
    <table class="fleet${rows.length > longFleet && ' long'}" role="table">
      <caption>
        Each validator, its health, and what waits
      </caption>
      <thead role="rowgroup">
        <tr role="row">
          ${columns('Validator', 'Health', signerLabel, 'Waits for you', 'Could fail over now', 'Last failover')}
        </tr>
      </thead>
      <tbody role="rowgroup">
        ${rows.map((row) => lineOf(mode, row, view.atMs, !shown.has(row)))}
      </tbody>
    </table>
  </section>`;
};

/** The inside of `main`. */
export const fleetBody = (mode: Mode, view: FleetView, asked: FleetFilter): Html => {
  if (view.rows.length === 0) {
    return html`<p>Nothing is watched yet.</p>
      <p>${command('baton apply validators.yaml')}</p>`;
  }
  const why =
    view.watchAlive === null
      ? 'There is no record of the last watch round.'
      : 'The watch is not running.';
  return html`${view.watchAlive !== true && html`<p class="banner warn"><b>? Health is unknown.</b> ${why} ${runbookLink(mode, 'WatcherSilent')}</p>`}
  ${view.frozen !== null && html`<p class="banner warn">${view.frozen} ${command('baton breaker')}</p>`}
  ${
    view.silentWatchers.length > 0 &&
    html`<p class="banner warn">
      <b>! Silent: ${view.silentWatchers.join(', ')}.</b> The other watchers cover its validators.
      ${runbookLink(mode, 'WatcherSilent')}
    </p>`
  }
  ${view.dryRun && html`<p class="banner"><b>‖ Dry run.</b> Baton reports what it would do and moves nothing.</p>`}
  ${attention(mode, view.rows)} ${table(mode, view, asked)}`;
};

/** The worst that the fleet shows. */
export const worstOf = (rows: readonly ValidatorStatus[]): Level =>
  levels.find((level) => rows.some((row) => row.level === level)) ?? 'calm';
