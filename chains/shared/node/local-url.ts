import type { Invocation } from '../../interface/node/launch.ts';

/** Takes a port, a URL, or a listen address such as `tcp://0.0.0.0:14957`. */
export const toRpcUrl = (text: string): string => {
  const [, host = '', port] = /^(?:tcp:\/\/)?(?:([^/,]*):)?(\d+)(?:,.*)?$/.exec(text) ?? [];
  if (port === undefined) return text;
  return `http://${['', '0.0.0.0', '[::]'].includes(host) ? '127.0.0.1' : host}:${port}`;
};

/**
 * Where this machine reaches one of a program's addresses. Null if that is unknown, as for a
 * container that may publish another port.
 */
export const findLocalUrl = (
  { hasOwnNetwork }: Invocation,
  address: string | undefined,
): string | null => {
  const url = toRpcUrl(address ?? '');
  return !hasOwnNetwork && /^http:[^$]+$/.test(url) ? url : null;
};
