import middy from '@middy/core';
import type { Context } from 'aws-lambda';
import type { z } from 'zod';
import { renderWidget, type PageView } from '../console/page.ts';
import { parseWith } from '../../core/parse.ts';
import type { Deps, Factories } from '../middleware/deps.ts';
import {
  withContract,
  loggingMiddleware,
  createDeps,
  type Action,
  type MiddlewareDeps,
  type HandlerSpec,
} from '../middleware/handler.ts';
import { toErrorPage } from './console-read.ts';

/**
 * Middleware for a CloudWatch custom widget. Errors are rendered as a page too, because the
 * dashboard shows no details of a failed invocation.
 */

type Theme = 'light' | 'dark';

const getTheme = (event: unknown): Theme =>
  (event as { widgetContext?: { theme?: unknown } | null } | null | undefined)?.widgetContext
    ?.theme === 'dark'
    ? 'dark'
    : 'light';

export const renderWidgetPage = (
  view: PageView,
  event: unknown,
  endpoint: string,
  runbooks = '',
): string => renderWidget(view, { kind: 'widget', endpoint, runbooks, theme: getTheme(event) });

/** @param createAction its action returns the content to show and a message for the log. */
export const createWidgetHandler = <
  I extends z.ZodType,
  O extends z.ZodType,
  Need extends keyof Deps,
>(
  spec: HandlerSpec<I, O>,
  createAction: (endpoint: string) => Action<z.output<I>, z.input<O>, Need>,
  factories: Factories<Need> & Factories<MiddlewareDeps>,
) => {
  const { framed: middlewareDeps, deps } = createDeps<Need>(factories);
  const run = async (event: unknown, context: Context): Promise<unknown> => {
    parseWith(spec.input, event, {
      what: 'parameters of the widget',
      code: 'InputInvalid',
      fix: 'Correct the parameters of the widget; see docs/reference/metrics.md#the-console.',
    });
    return withContract(spec, createAction(context.invokedFunctionArn), deps)(event, context);
  };
  return middy(run)
    .use({
      after: (request) => {
        request.response = (request.response as { shown: unknown }).shown;
      },
      onError: (request) => {
        request.response = renderWidgetPage(
          toErrorPage(request.error, middlewareDeps.clock.epochMs()),
          request.event,
          (request.context as Context).invokedFunctionArn,
        );
      },
    })
    .use(loggingMiddleware(spec.name, middlewareDeps));
};
