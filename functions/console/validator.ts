import { utcOf } from '../../core/safety/time.ts';
import { attemptLines } from '../../core/view/attempt.ts';
import type { NodeView } from '../../core/view/nodes.ts';
import { signerLabel } from '../../core/view/standing.ts';
import type { ValidatorStatus } from '../../core/view/status.ts';
import { html, type Html } from './html.ts';
import { link, type Mode } from './links.ts';
import {
  columns,
  command,
  couldTag,
  facts,
  healthTag,
  levelTag,
  tag,
  when,
  levelSigns,
} from './parts.ts';
import { remarkLines, outageLines } from './remark.ts';
import type { Supposed, ValidatorView } from '../../core/view/failover.ts';

/** The page of one validator. */

const guardTones: Readonly<Record<NodeView['guard'], readonly [sign: string, tone: string]>> = {
  alive: ['✓', 'good'],
  silent: ['✕', 'bad'],
  'never reported': ['✕', 'bad'],
  unknown: ['?', 'dim'],
};

const readyTag = ({ notReady, guard }: NodeView): Html => {
  if (notReady !== null) {
    return html`${tag('✕', 'bad', 'not ready')} <span class="dim">${notReady}</span>`;
  }
  return guard === 'alive' ? tag('✓', 'good', 'ready') : tag('?', 'dim', 'unknown');
};

const nodeLine = (node: NodeView): Html =>
  html`<tr role="row">
    <th role="rowheader" scope="row">
      ${node.name}${node.holder && html` <span class="t wait"><i aria-hidden="true">◆</i>active</span>`}<small
        >${node.id}</small
      >
    </th>
    <td role="cell"><span class="k">Guard </span>${tag(...guardTones[node.guard], node.guard)}</td>
    <td role="cell" class="wide">${node.text}</td>
    <td role="cell" class="wide">${readyTag(node)}</td>
  </tr> `;

const nodeTable = (nodes: readonly NodeView[]): Html | null =>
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
            ${nodes.map(nodeLine)}
          </tbody>
        </table>
      </section>`;

const answerLine = ({ when: name, code, sentence, next }: Supposed): Html =>
  html`<tr>
    <th scope="row">If ${name}</th>
    <td>
      ${code === null ? tag('✓', 'good', 'goes on') : tag('✕', 'bad', code)}
      ${sentence}${next !== null && html`<br />${command(next)}`}
    </td>
  </tr>`;

const answers = (supposed: readonly Supposed[]): Html =>
  supposed.length === 0
    ? html`<p class="dim">
        ? Not everything could be read: nobody can say what a failover would meet.
      </p>`
    : html`<table class="facts">
        <caption>
          What a failover would be answered, if the chain is as the watch last saw it
        </caption>
        <tbody>
          ${supposed.map(answerLine)}
        </tbody>
      </table>`;

const remarks = (mode: Mode, row: ValidatorStatus): Html | null =>
  row.remarks.length === 0
    ? null
    : html`<ul class="cards top">
        ${row.remarks.map(
          (one, index) =>
            html`<li class="card ${levelSigns[one.level][1]}">
              <p>${levelTag(one.level)}</p>
              ${index === 0 && outageLines(row)} ${remarkLines(mode, one)}
            </li>`,
        )}
      </ul>`;

const history = (mode: Mode, view: ValidatorView): Html => {
  const all = [
    ...view.attempts.map((one) => ({
      execution: one.execution,
      atMs: one.startedMs,
      end: one.end?.name,
      lines: attemptLines(one),
    })),
    ...view.moves.map((one) => ({ ...one, end: undefined, lines: [] })),
  ];
  if (all.length === 0) return html`<p class="dim">No failover has been tried.</p>`;
  const lines = all.map(
    ({ execution, atMs, end, lines }) =>
      html`<tr>
        <th scope="row">${when(atMs, view.atMs)}<small>${utcOf(atMs)}</small></th>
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

const summary = (mode: Mode, row: ValidatorStatus): Html =>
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
      <dd>${couldTag(row.couldMove)} <span class="dim">${row.couldMove.reason}</span></dd>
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

/** The inside of `main`. */
export const validatorBody = (mode: Mode, view: ValidatorView): Html =>
  html`${view.dryRun && html`<p class="banner"><b>‖ Dry run.</b> Baton reports what it would do and moves nothing.</p>`}
    ${remarks(mode, view.row)} ${summary(mode, view.row)} ${nodeTable(view.row.nodes)}
    <div class="cols">
      <section aria-labelledby="bt-gates">
        <h2 id="bt-gates">If a failover is asked for</h2>
        ${answers(view.supposed)}
      </section>
      <section aria-labelledby="bt-cmd">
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
      </section>
      <section aria-labelledby="bt-lease">
        <h2 id="bt-lease">Lease</h2>
        ${facts('Lease', view.lease) ?? html`<p class="dim">No lease was read.</p>`}
        ${facts('Current pause', view.pause)} ${facts('Proof for this term', view.evidence)}
      </section>
      <section aria-labelledby="bt-policy">
        <h2 id="bt-policy">Policy</h2>
        ${facts('Policy', view.policy) ?? html`<p class="dim">There is no configuration.</p>`}
      </section>
      <section aria-labelledby="bt-moves">
        <h2 id="bt-moves">Failovers</h2>
        ${history(mode, view)}
      </section>
    </div>`;
