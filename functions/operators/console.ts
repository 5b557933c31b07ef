import type { z } from 'zod';
import { BatonError } from '../../core/errors.ts';
import { console as contract } from '../contract.ts';
import type { Action } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { readPage, type ConsoleDeps, type PageRequest } from './console-read.ts';
import { renderWidgetPage, createWidgetHandler } from './console-widget.ts';

type ConsoleInput = z.output<typeof contract.input>;

const parameterHelp = `# Baton: signers, health, failover readiness and open approvals

| parameter | meaning |
|---|---|
| page | \`fleet\` (the default), \`validator\` or \`failover\` |
| validator | with \`page: validator\`: the name of the validator |
| execution | with \`page: failover\`: the name of the execution |
| find | words that a row must contain: a name, a chain, a node, \`failing\`, \`paused\` |
| show | \`all\`, \`attention\`, \`stuck\` (could not fail over) or \`waiting\` (for a person) |
| sort | \`attention\`, \`name\` or \`last\` |

The widget is read-only.`;

const missingParameter = (field: 'validator' | 'execution'): BatonError =>
  new BatonError('InputInvalid', `${field} is missing: this page needs it`, {
    field,
    fix: `Give the widget the parameter ${field}.`,
  });

/**
 * Values entered in the page's form take precedence over the widget's parameters.
 * @throws BatonError InputInvalid.
 */
const toPageRequest = (input: ConsoleInput): PageRequest => {
  if (input.page === 'validator') {
    if (input.validator === undefined) throw missingParameter('validator');
    return { page: 'validator', validator: input.validator };
  }
  if (input.page === 'failover') {
    if (input.execution === undefined) throw missingParameter('execution');
    return { page: 'failover', execution: input.execution };
  }
  const form = input.widgetContext?.forms?.all;
  return {
    page: 'fleet',
    filter: {
      find: form?.find ?? input.find,
      show: form?.show ?? input.show,
      sort: form?.sort ?? input.sort,
    },
  };
};

/** Renders a console page for a CloudWatch dashboard. Read-only. */
export const consolePage =
  (
    endpoint: string,
  ): Action<ConsoleInput, z.input<typeof contract.output>, ConsoleDeps | 'runbooks'> =>
  async (input, deps, signal) => {
    if (input.describe)
      return { shown: { markdown: parameterHelp }, sentence: 'Described its parameters.' };
    const view = await readPage(deps, toPageRequest(input), signal);
    return {
      shown: renderWidgetPage(view, input, endpoint, deps.runbooks),
      sentence: `Showed ${input.page}.`,
    };
  };

export const handler = createWidgetHandler({ name: 'Console', ...contract }, consolePage, {
  clock: make.clock,
  metrics: make.metrics,
  settings: make.settings,
  records: make.records,
  lease: make.lease,
  approvals: make.approvals,
  workflow: make.workflow,
  executions: make.executions,
  watchShards: make.watchShards,
  tableCheck: make.tableCheck,
  runbooks: make.runbooks,
});
