import { setMaxListeners } from 'node:events';
import { anySignal } from './any-signal.ts';

/**
 * Gives older versions of Node what Baton's code expects of Node 24. The build loads this module
 * first in each program of the package and in the guard. `npm run types:node20` rejects any other API
 * that Node 20 lacks; an addition here needs its `lib` in tsconfig.node20.json.
 */

const withResolvers = (): object => {
  const resolvers = {};
  const promise = new Promise((resolve, reject) => Object.assign(resolvers, { resolve, reject }));
  return { promise, ...resolvers };
};

const groupBy = <K, T>(items: Iterable<T>, getKey: (item: T, index: number) => K): Map<K, T[]> => {
  const groups = new Map<K, T[]>();
  for (const [index, item] of [...items].entries()) {
    const key = getKey(item, index);
    const group = groups.get(key);
    if (group) group.push(item);
    else groups.set(key, [item]);
  }
  return groups;
};

const parseUrl = (text: string, base?: string): URL | null => {
  try {
    return new URL(text, base);
  } catch {
    return null;
  }
};

const addIfMissing = (owner: object, name: string, value: unknown): void => {
  if (name in owner) return;
  Object.defineProperty(owner, name, { value, configurable: true, writable: true });
};

addIfMissing(Promise, 'withResolvers', withResolvers);
addIfMissing(Map, 'groupBy', groupBy);
// Node 20.18 has it, but 22.0 does not.
addIfMissing(URL, 'parse', parseUrl);

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
const hasSoundAnySignal = major >= 24 || (major === 22 && minor >= 16);
if (!hasSoundAnySignal) AbortSignal.any = anySignal;

// Before Node 24, the eleventh listener of one signal causes a false warning about a leak.
if (major < 24) {
  AbortSignal.prototype.addEventListener = function (
    this: AbortSignal,
    ...args: Parameters<EventTarget['addEventListener']>
  ): void {
    setMaxListeners(0, this);
    EventTarget.prototype.addEventListener.apply(this, args);
  };
}

// Recovery copies use X25519, which Node calls experimental only until 20.19.3.
if (major === 20) {
  const emitWarning = process.emitWarning.bind(process);
  process.emitWarning = (warning: string | Error, ...rest: unknown[]): void => {
    if (String(warning).startsWith('The X25519 Web Crypto API algorithm')) return;
    Reflect.apply(emitWarning, process, [warning, ...rest]);
  };
}

// The SDK warns on Node 20 about its future versions, but Baton contains the version that it uses.
process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true';
