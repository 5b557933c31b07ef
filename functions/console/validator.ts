import { formatUtc } from '../../core/safety/time.ts';
import { formatAttempt } from '../../core/view/attempt.ts';
import { isDutyFinding } from '../../core/view/duty-findings.ts';
import type { NodeView } from '../../core/view/nodes.ts';
import { describeAway, returnCommand } from '../../core/view/preferred.ts';
import { signerLabel } from '../../core/view/signing-status.ts';
import type { ValidatorStatus } from '../../core/view/status.ts';
import { renderDutyHealth } from './duty-health.ts';
import { html, type Html } from './html.ts';
import { link, type Mode } from './links.ts';
import {
  columns,
  command,
  readinessTag,
  factsTable,
  healthTag,
  levelTag,
  tag,
  relativeTime,
  levelSigns,
} from './parts.ts';
import { renderFinding, renderOutage } from './card.ts';
import type { SimulatedRequest, ValidatorView } from '../../core/view/failover.ts';

/** Renders the page of one validator. */

const guardSigns: Readonly<Record<NodeView['guard'], readonly [sign: string, tone: string]>> = {
  alive: ['✓', 'good'],
  silent: ['✕', 'bad'],
  'never reported': ['✕', 'bad'],
  unknown: ['?', 'dim'],
};

const readyTag = ({ notReady, guard, drain }: NodeView): Html => {
  if (drain !== null) return tag('‖', 'dim', drain);
  if (notReady !== null) {
    return html`${tag('✕', 'bad', 'not ready')} <span class="dim">${notReady}</span>`;
  }
  return guard === 'alive' ? tag('✓', 'good', 'ready') : tag('?', 'dim', 'unknown');
};

const renderNodeRow = (node: NodeView): Html =>
  html`<tr role="row">
    <th role="rowheader" scope="row">
      ${node.name}${node.holder && html` <span class="t wait"><i aria-hidden="true">◆</i>active</span>`}<small
        >${node.id}</small
      >
    </th>
    <td role="cell"><span class="k">Guard </span>${tag(...guardSigns[node.guard], node.guard)}</td>
    <td role="cell" class="wide">${node.text}</td>
    <td role="cell" class="wide">${readyTag(node)}</td>
  </tr> `;

const renderNodeTable = (nodes: readonly NodeView[]): Html | null =>
  nodes.length === 0
    ? null
    : html`<section aria-labelledby="bt-nodes">
        <h2 id="bt-nodes">Nodes</h2>
        <table class="nodes" role="table">
          <caption>
            What each guard says of its node
          </caption>
          <thead role="rowgroup">
            <tr role="row">
              ${columns('Node', 'Guard', 'Report', 'Ready')}
            </tr>
          </thead>
          <tbody role="rowgroup">
            ${nodes.map(renderNodeRow)}
          </tbody>
        </table>
      </section>`;

const renderPreviewRow = ({ when: name, code, sentence, next }: SimulatedRequest): Html =>
  html`<tr>
    <th scope="row">If ${name}</th>
    <td>
      ${code === null ? tag('✓', 'good', 'goes on') : tag('✕', 'bad', code)}
      ${sentence}${next !== null && html`<br />${command(next)}`}
    </td>
  </tr>`;

const renderPreviews = (previews: readonly SimulatedRequest[]): Html =>
  previews.length === 0
    ? html`<p class="dim">
        ? Not everything could be read: nobody can say what a failover would meet.
      </p>`
    : html`<table class="facts">
        <caption>
          What a failover would be answered, if the chain is as the watch last saw it
        </caption>
        <tbody>
          ${previews.map(renderPreviewRow)}
        </tbody>
      </table>`;

/** Duty health has its own section. */
const renderFindings = (mode: Mode, row: ValidatorStatus): Html | null => {
  const findings = row.remarks.filter((finding) => !isDutyFinding(finding));
  return findings.length === 0
    ? null
    : html`<ul class="cards top">
        ${findings.map(
          (finding, index) =>
            html`<li class="card ${levelSigns[finding.level][1]}">
              <p>${levelTag(finding.level)}</p>
              ${index === 0 && renderOutage(row)} ${renderFinding(mode, finding)}
            </li>`,
        )}
      </ul>`;
};

const renderHistory = (mode: Mode, view: ValidatorView): Html => {
  const entries = [
    ...view.attempts.map((attempt) => ({
      execution: attempt.execution,
      atMs: attempt.startedMs,
      end: attempt.end?.name,
      lines: formatAttempt(attempt),
    })),
    ...view.moves.map((move) => ({ ...move, end: undefined, lines: [] })),
  ];
  if (entries.length === 0) return html`<p class="dim">No failover has been tried.</p>`;
  const lines = entries.map(
    ({ execution, atMs, end, lines }) =>
      html`<tr>
        <th scope="row">${relativeTime(atMs, view.atMs)}<small>${formatUtc(atMs)}</small></th>
        <td>
          ${link(mode, { page: 'failover', execution }, execution)}
          <b>${end}</b>${lines.map((line) => html`<small>${line}</small>`)}
        </td>
      </tr>`,
  );
  return html`<table class="facts">
    <caption>
      Every attempt, newest first
    </caption>
    <tbody>
      ${lines}
    </tbody>
  </table>`;
};

const renderSummary = (mode: Mode, row: ValidatorStatus): Html =>
  html`<dl class="sum">
    <div>
      <dt>${signerLabel}</dt>
      <dd><b>${row.signer}</b></dd>
    </div>
    <div>
      <dt>Health</dt>
      <dd>${healthTag(row.health)} <span class="dim">${row.healthWhy}</span></dd>
    </div>
    <div>
      <dt>Could fail over now</dt>
      <dd>${readinessTag(row.couldMove)} <span class="dim">${row.couldMove.reason}</span></dd>
    </div>
    <div>
      <dt>Term</dt>
      <dd>
        <b>${row.term ?? 'none'}</b>
        <span class="dim">${row.phase ?? ''}</span
        >${row.execution !== null && html` ${link(mode, { page: 'failover', execution: row.execution }, row.execution)}`}
      </dd>
    </div>
  </dl>`;

const renderCommands = (view: ValidatorView): Html =>
  html`<section aria-labelledby="bt-cmd">
    <h2 id="bt-cmd">Commands</h2>
    <table class="facts">
      <caption>
        Commands for this validator
      </caption>
      <tbody>
        ${view.commands.map(
          ({ what, command: line }) =>
            html`<tr>
              <th scope="row">${what}</th>
              <td>${command(line)}</td>
            </tr>`,
        )}
      </tbody>
    </table>
  </section>`;

const renderDuties = ({ row, atMs }: ValidatorView): Html | null =>
  row.duty && renderDutyHealth(row.duty, atMs);

const renderAway = ({ away, validator }: ValidatorStatus): Html | null =>
  away &&
  html`<p class="banner">
    ${describeAway(away)} ${away.notReady === null && command(`${returnCommand} ${validator}`)}
  </p>`;

const renderProtected = (mode: Mode, view: ValidatorView): Html =>
  html`${view.dryRun && html`<p class="banner"><b>‖ Dry run.</b> Baton reports what it would do and moves nothing.</p>`}
    ${renderFindings(mode, view.row)} ${renderAway(view.row)} ${renderSummary(mode, view.row)}
    ${renderNodeTable(view.row.nodes)} ${renderDuties(view)}
    <div class="cols">
      <section aria-labelledby="bt-gates">
        <h2 id="bt-gates">If a failover is asked for</h2>
        ${renderPreviews(view.supposed)}
      </section>
      ${renderCommands(view)}
      <section aria-labelledby="bt-lease">
        <h2 id="bt-lease">Lease</h2>
        ${factsTable('Lease', view.lease) ?? html`<p class="dim">No lease was read.</p>`}
        ${factsTable('Current pause', view.pause)}
        ${factsTable('Proof for this term', view.evidence)}
      </section>
      <section aria-labelledby="bt-policy">
        <h2 id="bt-policy">Policy</h2>
        ${factsTable('Policy', view.policy) ?? html`<p class="dim">There is no configuration.</p>`}
      </section>
      <section aria-labelledby="bt-moves">
        <h2 id="bt-moves">Failovers</h2>
        ${renderHistory(mode, view)}
      </section>
    </div>`;

const renderMonitored = (mode: Mode, view: ValidatorView): Html =>
  html`${renderFindings(mode, view.row)} ${renderDuties(view)} ${renderCommands(view)}`;

/** The content of the `main` element. */
export const renderValidatorBody = (mode: Mode, view: ValidatorView): Html =>
  view.row.stage === 'protect' ? renderProtected(mode, view) : renderMonitored(mode, view);
