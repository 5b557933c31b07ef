import type { FleetFilter } from '../../core/view/failover.ts';
import { html, type Html } from './html.ts';
import { link, type Mode } from './links.ts';

/** The form that filters and sorts a fleet's table. client.mjs applies it as the user types. */

type Choices = readonly (readonly [value: string, label: string])[];

export const defaultFilter: FleetFilter = { find: '', show: 'all', sort: 'attention' };

/** Above this many rows, the browser renders rows only as they scroll into view. */
export const lazyRenderThreshold = 60;

export const matchesWords = (text: string, find: string): boolean =>
  find
    .toLowerCase()
    .split(/\s+/)
    .every((word) => text.includes(word));

const renderOptions = (selected: string, choices: Choices): Html[] =>
  choices.map(
    ([value, label]) =>
      html`<option value="${value}" ${value === selected && html` selected`}>${label}</option>`,
  );

const renderForm = (
  mode: Mode,
  filter: FleetFilter,
  choices: { readonly show: Choices; readonly sort: Choices },
): Html => {
  const fields = html`<label
      >Find
      <input
        type="search"
        name="find"
        value="${filter.find}"
        maxlength="80"
        autocomplete="off"
        spellcheck="false"
    /></label>
    <label
      >Show
      <select name="show">
        ${renderOptions(filter.show, choices.show)}
      </select></label
    >
    <label
      >Sort by
      <select name="sort">
        ${renderOptions(filter.sort, choices.sort)}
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

/** The form and its count of rows. A single row needs neither, but a live update may add more. */
export const renderSearch = (
  mode: Mode,
  filter: FleetFilter,
  {
    shown,
    total,
    ...choices
  }: {
    readonly show: Choices;
    readonly sort: Choices;
    readonly shown: number;
    readonly total: number;
  },
): Html =>
  html`<div ${total === 1 && shown === 1 && html` hidden`}>
    ${renderForm(mode, filter, choices)}
    <p id="bt-count" class="dim" role="status">Showing ${shown} of ${total}.</p>
  </div>`;
