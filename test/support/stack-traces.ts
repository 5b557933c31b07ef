/**
 * A vitest setup file for tests that share a process. The simulator turns stack traces off when it
 * is loaded, and a later file needs them for its failures and inline snapshots.
 */

Error.stackTraceLimit ||= 10;
