import { pluralize } from '../../core/format.ts';
import { describeOrigin, splitObstacles, type DrainView } from '../../core/view/drains.ts';
import { summarizeAway } from '../../core/view/preferred.ts';
import type { FleetView } from '../../core/view/failover.ts';
import { html, type Html } from './html.ts';
import { command, levelSigns, tag } from './parts.ts';

/** Renders the drained machines, the running lists of moves, and the validators that are away. */

const maxObstacles = 3;

const stateTags: Readonly<Record<DrainView['state'], Parameters<typeof tag>>> = {
  'awaiting-approval': ['▲', 'wait', 'approval'],
  moving: ['→', 'wait', 'moving'],
  checking: ['→', 'wait', 'checking'],
  safe: ['✓', 'good', 'safe'],
  done: ['✓', 'good', 'done'],
  blocked: ['!', 'warn', 'blocked'],
  stopped: ['!', 'warn', 'stopped'],
  cancelled: ['!', 'warn', 'cancelled'],
  unknown: ['?', 'dim', 'unknown'],
};

const renderProgress = ({ progress }: DrainView): Html | false =>
  progress !== null &&
  progress.total > 0 &&
  html`<progress
    max="${progress.total}"
    value="${progress.moved}"
    aria-label="Validators moved"
  ></progress>`;

const renderDrain = (drain: DrainView): Html => {
  const obstacles = splitObstacles(drain.obstacles).others;
  return html`<li class="card ${levelSigns[drain.level][1]}">
    <h3>${drain.headline} ${tag(...stateTags[drain.state])}</h3>
    ${renderProgress(drain)} ${drain.notes.map((note) => html`<p>${note}</p>`)}
    ${obstacles.slice(0, maxObstacles).map(({ message, next }) => html`<p>${message} ${command(next)}</p>`)}
    ${obstacles.length > maxObstacles && html`<p class="dim">and ${pluralize(obstacles.length - maxObstacles, 'more obstacle')}</p>`}
    <p class="dim">${describeOrigin(drain)}</p>
    ${drain.commands.map(({ what, command: line }) => html`<p><span class="dim">To ${what}:</span> ${command(line)}</p>`)}
  </li>`;
};

export const renderDrains = ({ drains, rows }: FleetView): Html | null => {
  const away = summarizeAway(rows);
  if (drains?.length === 0 && away === null) return null;
  return html`<section aria-labelledby="bt-machines">
    <h2 id="bt-machines">Machines</h2>
    ${drains === null && html`<p class="banner warn">The drained machines cannot be read.</p>`}
    ${
      drains !== null &&
      drains.length > 0 &&
      html`<ul class="cards top">
        ${drains.map(renderDrain)}
      </ul>`
    }
    ${away && html`<p class="banner">${away.text} ${away.command !== null && command(away.command)}</p>`}
  </section>`;
};
