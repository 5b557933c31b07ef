import { BatonError } from './errors.ts';

/** The address of an HTTP listener, written as `[HOST:]PORT`. */

export interface ListenAddress {
  /** An IPv6 address has no brackets here. */
  readonly host: string;
  /** 0 lets the system choose one. */
  readonly port: number;
}

const pattern = /^(?:(?<name>[A-Za-z0-9.-]{1,253}):|\[(?<ip>[0-9a-fA-F:.]{2,45})\]:)?(?<port>\d+)$/;

/**
 * The host defaults to loopback.
 * @param field the option or field that holds the text.
 * @throws BatonError with the given code.
 */
export const parseListenAddress = (
  text: string,
  field: string,
  code: 'InputInvalid' | 'ConfigInvalid' = 'InputInvalid',
): ListenAddress => {
  const { name, ip, port } = pattern.exec(text)?.groups ?? {};
  if (Number(port) <= 65_535) {
    return { host: name ?? ip ?? '127.0.0.1', port: Number(port) };
  }
  throw new BatonError(
    code,
    `${field} is ${JSON.stringify(text)}: expected PORT or HOST:PORT, with a port up to 65535`,
    {
      field,
      fix: 'Write a port alone for this machine only, or 0.0.0.0:PORT for every interface.',
    },
  );
};

export const formatListenAddress = ({ host, port }: ListenAddress): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
