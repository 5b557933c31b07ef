import { type Remark, runbookOf } from '../../core/view/remarks.ts';
import type { ValidatorStatus } from '../../core/view/status.ts';
import { html, type Html } from './html.ts';
import { type Mode, runbookLink } from './links.ts';
import { command } from './parts.ts';

/** The pieces of a card. */

export const remarkLines = (mode: Mode, { text, command: line, concern }: Remark): Html =>
  html`<p>${text}</p>
    ${line !== null && html`<p>${command(line)}</p>`}
    <p class="dim">${runbookLink(mode, runbookOf[concern])}</p>`;

/** Since when no signature has landed, and a strip of the watch's last checks. */
export const outageLines = ({ outage, checks }: ValidatorStatus): Html => {
  const label = `The last ${checks.length} checks, oldest first: ${checks.filter((one) => one === 'signing').length} saw a signature`;
  const marks = checks.map((one) => html`<i class="${one}"></i>`);
  return html`${outage !== null && html`<p>${outage}</p>`}
  ${checks.length > 0 && html`<p><span class="strip" aria-hidden="true">${marks}</span><small>${label}</small></p>`}`;
};
