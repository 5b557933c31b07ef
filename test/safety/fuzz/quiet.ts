/** Import this before anything that logs, or millions of inputs would print millions of lines. */

process.env['POWERTOOLS_LOG_LEVEL'] = 'SILENT';
process.env['POWERTOOLS_METRICS_DISABLED'] = 'true';
// An unknown YAML tag causes a process warning.
process.emitWarning = () => undefined;
// Most inputs end in an error, and a short stack trace is enough.
Error.stackTraceLimit = 4;
