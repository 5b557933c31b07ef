import { formatUtc } from '../../core/safety/time.ts';
import { signerLabel } from '../../core/view/signing-status.ts';
import { html, type Html } from './html.ts';
import { link, type Mode } from './links.ts';
import { columns, command, formatSeconds, tag } from './parts.ts';
import { renderFinding } from './card.ts';
import { buildLanes, renderTimeline } from './timeline.ts';
import type { FailoverView, StepView } from '../../core/view/failover.ts';

/** Renders the page of one failover. */

const statusSigns: Readonly<Record<string, readonly [sign: string, tone: string]>> = {
  RUNNING: ['▶', 'wait'],
  SUCCEEDED: ['✓', 'good'],
  UNKNOWN: ['?', 'dim'],
};

/** Keeps the page readable however many times a state was repeated. */
const maxLogLines = 400;

const renderLogLine = ({ state, startedMs, sentence }: StepView): Html =>
  html`<li><span class="num">+${formatSeconds(startedMs)}</span> <b>${state}</b> ${sentence}</li>`;

const renderLog = (steps: readonly StepView[]): Html => {
  const logged = steps.filter(({ sentence }) => sentence !== '');
  return html`<details>
    <summary>All that was said, pass by pass (${logged.length})</summary>
    ${logged.length > maxLogLines && html`<p class="dim">The last ${maxLogLines}.</p>`}
    <ol class="log">
      ${logged.slice(-maxLogLines).map(renderLogLine)}
    </ol>
  </details>`;
};

const renderSteps = (view: FailoverView): Html =>
  html`<table class="steps" role="table">
    <caption>
      Each state of the workflow in order, with the last that it said
    </caption>
    <thead role="rowgroup">
      <tr role="row">
        ${columns('State', 'Began', 'Took', 'Passes', 'It said')}
      </tr>
    </thead>
    <tbody role="rowgroup">
      ${buildLanes(view.steps, view.lengthMs).map(
        (lane) =>
          html`<tr role="row">
            <th role="rowheader" scope="row">${lane.state}</th>
            <td role="cell" class="num">+${formatSeconds(lane.bars[0]?.fromMs ?? 0)}</td>
            <td role="cell" class="num">${formatSeconds(lane.tookMs)}</td>
            <td role="cell" class="num">
              ${lane.passes}<span class="k"> ${lane.passes === 1 ? 'pass' : 'passes'}</span>
            </td>
            <td role="cell" class="wide">${lane.sentence}</td>
          </tr>`,
      )}
    </tbody>
  </table>`;

const renderMilestones = (view: FailoverView): Html | null =>
  view.milestones.length === 0
    ? null
    : html`<dl class="sum">
        ${view.milestones.map(
          ({ name, atMs, text }) =>
            html`<div>
              <dt>${name}</dt>
              <dd><b class="num">+${formatSeconds(atMs)}</b> <span class="dim">${text}</span></dd>
            </div>`,
        )}
      </dl>`;

/** Shows the open approval request if it belongs to this execution. */
const renderOpenRequest = (mode: Mode, { now, execution }: FailoverView): Html | null => {
  const finding = now?.remarks[0];
  if (!finding || now.waits?.execution !== execution) return null;
  return html`<ul class="cards top">
    <li class="card bad">
      ${renderFinding(mode, finding)}
      <p>${command(now.waits.deny)}</p>
    </li>
  </ul>`;
};

/**
 * The page may be read long after the execution ended, so the last two lines describe the present.
 */
const renderOutcome = ({ end, now }: FailoverView): Html | null => {
  if (!end && !now) return null;
  const next = now && (now.remarks[0]?.command ?? `baton status ${now.validator}`);
  return html`<dl class="sum outcome">
    ${
      end &&
      html`<div>
        <dt>What happened</dt>
        <dd>${end.what}</dd>
      </div>`
    }
    ${
      now &&
      html`<div>
        <dt>${signerLabel}</dt>
        <dd>${now.signer}</dd>
      </div>`
    }
    ${
      end &&
      next &&
      html`<div>
        <dt>Next</dt>
        <dd>${command(next)}</dd>
      </div>`
    }
    ${
      !end &&
      now?.outage &&
      html`<div>
        <dt>Outage</dt>
        <dd>${now.outage}</dd>
      </div>`
    }
  </dl>`;
};

/** The content of the `main` element. */
export const renderFailoverBody = (mode: Mode, view: FailoverView): Html =>
  html`<p class="meta">
      ${tag(...(statusSigns[view.status] ?? (['✕', 'bad'] as const)), view.status)}
      ${view.validator !== null && html` of ${link(mode, { page: 'validator', validator: view.validator }, view.validator)}`}
      ${view.startedMs !== null && html` <span class="dim">began ${formatUtc(view.startedMs)}</span>`}
    </p>
    ${renderOpenRequest(mode, view)} ${renderOutcome(view)} ${renderMilestones(view)}
    ${
      view.steps.length > 0 &&
      html`<section aria-labelledby="bt-time">
          <h2 id="bt-time">Timeline</h2>
          ${renderTimeline(view)}
          <p class="legend dim">
            <span class="sw s"></span>works <span class="sw w"></span>waits for people
          </p>
        </section>
        <section aria-labelledby="bt-steps">
          <h2 id="bt-steps">Step by step</h2>
          ${renderSteps(view)}${renderLog(view.steps)}
        </section>`
    }
    <p>${command(`baton explain ${view.execution}`)}</p>`;
