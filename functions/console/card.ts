import { type Finding, runbookByConcern } from '../../core/view/findings.ts';
import type { ValidatorStatus } from '../../core/view/status.ts';
import { html, type Html } from './html.ts';
import { type Mode, runbookLink } from './links.ts';
import { command } from './parts.ts';

/** The contents of a card. */

export const renderFinding = (mode: Mode, { text, command: line, concern }: Finding): Html =>
  html`<p>${text}</p>
    ${line !== null && html`<p>${command(line)}</p>`}
    <p class="dim">${runbookLink(mode, runbookByConcern[concern])}</p>`;

/** How long signatures have been missing, and a strip of Watch's latest checks. */
export const renderOutage = ({ outage, checks }: ValidatorStatus): Html => {
  const label = `The last ${checks.length} checks, oldest first: ${checks.filter((check) => check === 'signing').length} saw a signature`;
  const dots = checks.map((check) => html`<i class="${check}"></i>`);
  return html`${outage !== null && html`<p>${outage}</p>`}
  ${checks.length > 0 && html`<p><span class="strip" aria-hidden="true">${dots}</span><small>${label}</small></p>`}`;
};
