import { isCommandLine } from '../../core/approvals/request-lines.ts';
import type { Problem } from '../../core/problems/problem.ts';
import type { ValidatorStatus } from '../../core/view/status.ts';
import { html, type Html, type Value } from './html.ts';
import { type Mode, runbookLink } from './links.ts';
import { command } from './parts.ts';
import { pluralize } from '../../core/format.ts';

/** The contents of a card. */

export const renderFinding = (mode: Mode, { text, command: line, runbook }: Problem): Html =>
  html`<p>${text}</p>
    ${line !== null && html`<p>${command(line)}</p>`}
    <p class="dim">${runbookLink(mode, runbook)}</p>`;

/** How long signatures have been missing, and a strip of Watch's latest probes. */
const renderOutage = ({ outage, checks }: ValidatorStatus): Html => {
  const label = `The last ${pluralize(checks.length, 'probe')}, oldest first: ${checks.filter((check) => check === 'signing').length} saw a signature`;
  const dots = checks.map((check) => html`<i class="${check}"></i>`);
  return html`${outage !== null && html`<p>${outage}</p>`}
  ${checks.length > 0 && html`<p><span class="strip" aria-hidden="true">${dots}</span><small>${label}</small></p>`}`;
};

const renderLine = (label: string, content: Value): Html =>
  html`<div>
    <dt>${label}</dt>
    <dd>${content}</dd>
  </div>`;

const describeNextStep = ({ code, text, parts }: Problem): string => {
  if (parts) return parts.next;
  if (code === 'Moving') return text;
  return code === 'MissingSignatures'
    ? 'Baton keeps probing, and applies the policy if the validator goes down.'
    : 'Baton does not fix this by itself.';
};

const renderAction = ({ code, command: line }: Problem): Html | string => {
  if (line === null) return 'Follow the runbook.';
  const lead = code === 'Moving' ? 'Nothing yet. To follow it:' : 'To act now, run:';
  return html`<p>${lead}</p>
    <p>${command(line)}</p>`;
};

/** The worst finding of a validator: what happened, what Baton will do, and what you must do. */
export const renderIncident = (mode: Mode, row: ValidatorStatus): Html | null => {
  const { waits, remarks } = row;
  const [finding] = remarks;
  if (!finding) return null;
  const isOwnText = !finding.parts && finding.code !== 'Moving';
  const happened = isOwnText ? finding.text : finding.parts?.happened || row.healthWhy;
  const lines = waits
    ? [
        row.outage !== null && renderLine('Signatures', renderOutage(row)),
        waits.lines
          .filter(({ label }) => label !== 'Deadline')
          .map((line) =>
            renderLine(line.label, isCommandLine(line) ? command(line.text) : line.text),
          ),
        renderLine(
          'What you must do',
          html`<p><b>${waits.deadline}</b></p>
            <p>${command(waits.command)}</p>
            <p>${command(waits.deny)}</p>`,
        ),
      ]
    : [
        renderLine(
          'What happened',
          html`<p>${happened}</p>
            ${renderOutage(row)}`,
        ),
        renderLine('What Baton will do', describeNextStep(finding)),
        renderLine('What you must do', renderAction(finding)),
      ];
  return html`<dl class="incident">${lines}</dl>
    <p class="dim">${runbookLink(mode, finding.runbook)}</p>`;
};
