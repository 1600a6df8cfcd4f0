import { CodedError, codeOf, messageOf } from '@reeve/base';

export type ServerFacts =
  | ({ readonly code: 'port_in_use' | 'port_forbidden' | 'address_unknown' } & ListenAddress)
  | ({ readonly code: 'cannot_listen'; readonly reason: string } & ListenAddress);

/** A listen address and the setting that it comes from. */
export interface ListenAddress {
  readonly host: string;
  readonly port: number;
  readonly setting: 'clientPort' | 'secureClientPort' | 'peerPort' | 'electionPort';
}

/** The coordinator cannot listen on a configured address. */
export class ServerError extends CodedError<ServerFacts> {
  constructor(facts: ServerFacts, options?: ErrorOptions) {
    super(facts, messageFor(facts), options);
  }

  /** Converts a `listen` error. */
  static ofListen(error: unknown, place: ListenAddress): ServerError {
    return new ServerError(listenFacts(error, place), { cause: error });
  }
}

function listenFacts(error: unknown, where: ListenAddress): ServerFacts {
  switch (codeOf(error)) {
    case 'EADDRINUSE':
      return { code: 'port_in_use', ...where };
    case 'EACCES':
      return { code: 'port_forbidden', ...where };
    case 'EADDRNOTAVAIL':
    case 'ENOTFOUND':
      return { code: 'address_unknown', ...where };
    default:
      return { code: 'cannot_listen', ...where, reason: messageOf(error) };
  }
}

const OWN_LINE = "this member's server.N line";
const MEMBER_ADDRESS = `Correct ${OWN_LINE}, or set quorumListenOnAllIPs=true`;

/** The settings to mention in error messages. */
const SETTINGS = {
  clientPort: { port: 'clientPort, --port', address: 'Correct or remove clientPortAddress or --host' },
  secureClientPort: {
    port: 'secureClientPort, --port',
    address: 'Correct or remove secureClientPortAddress or --host',
  },
  peerPort: { port: `the first port in ${OWN_LINE}`, address: MEMBER_ADDRESS },
  electionPort: { port: `the second port in ${OWN_LINE}`, address: MEMBER_ADDRESS },
} as const satisfies Record<ListenAddress['setting'], { readonly port: string; readonly address: string }>;

function messageFor(facts: ServerFacts): string {
  const where = `${facts.host}:${facts.port}`;
  const { port, address } = SETTINGS[facts.setting];
  switch (facts.code) {
    case 'port_in_use':
      return `Cannot listen on ${where}: the port is in use. Stop the other process or choose another port (${port}).`;
    case 'port_forbidden':
      return `Cannot listen on ${where}: permission denied. Choose a port above 1023 (${port}).`;
    case 'address_unknown':
      return `Cannot listen on ${facts.host}: it is not an address of this machine. ${address}.`;
    case 'cannot_listen':
      return `Cannot listen on ${where}: ${facts.reason}`;
  }
}
