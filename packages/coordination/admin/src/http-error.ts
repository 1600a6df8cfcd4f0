import { CodedError, codeOf, messageOf } from '@reeve/base';

/** The listen address of an HTTP server. */
export interface HttpAddress {
  /** `*` means all interfaces. */
  readonly host: string;
  /** 0 means any free port. */
  readonly port: number;
  /** The idle timeout of a connection, in milliseconds. */
  readonly idleMs: number;
  /** The names of the host and port settings, for error messages. */
  readonly settings: { readonly host: string; readonly port: string };
}

export interface HttpFacts {
  readonly code: 'port_in_use' | 'port_forbidden' | 'address_unknown' | 'cannot_listen';
  readonly host: string;
  readonly port: number;
}

/** An HTTP server cannot listen on its address. */
export class HttpError extends CodedError<HttpFacts> {
  /** Converts a `listen` error. */
  static ofListen(error: unknown, address: HttpAddress): HttpError {
    const { host, port, settings } = address;
    const where = `${host}:${port}`;
    const failed = (code: HttpFacts['code'], message: string) =>
      new HttpError({ code, host, port }, message, { cause: error });
    switch (codeOf(error)) {
      case 'EADDRINUSE':
        return failed(
          'port_in_use',
          `Cannot listen on ${where}: the port is in use. Stop the other process or choose another port (${settings.port}).`,
        );
      case 'EACCES':
        return failed(
          'port_forbidden',
          `Cannot listen on ${where}: permission denied. Choose a port above 1023 (${settings.port}).`,
        );
      case 'EADDRNOTAVAIL':
      case 'ENOTFOUND':
        return failed(
          'address_unknown',
          `Cannot listen on ${host}: it is not an address of this machine. Correct or remove the setting (${settings.host}).`,
        );
      default:
        return failed('cannot_listen', `Cannot listen on ${where}: ${messageOf(error)}`);
    }
  }
}
