import { bracketIpv6 } from '@reeve/base';

/** A parsed `server.N` line. */
export interface MemberAddress {
  readonly host: string;
  /** The port on which a leader accepts learners. */
  readonly peerPort: number;
  /** The port for leader election. */
  readonly electionPort: number;
  readonly role: 'participant' | 'observer';
  /** The client address, if the line has one. */
  readonly client: { readonly host: string | undefined; readonly port: number } | undefined;
}

const hostPattern = String.raw`\[[0-9a-fA-F:.%\w]+\]|[^\s:;|,[\]]+`;
const placePattern = new RegExp(
  `^(${hostPattern}):(\\d+):(\\d+)(?::(participant|observer))?(?:;(?:(${hostPattern}):)?(\\d+))?$`,
  'i',
);
const PORT_MAX = 65_535;

/** Parses the value of a `server.N` line. Returns `undefined` if it is malformed. */
export function parseMemberAddress(text: string): MemberAddress | undefined {
  const [, host, peer, election, role, clientHost, clientPort] = placePattern.exec(text.replaceAll(/\s/g, '')) ?? [];
  if (host === undefined) return undefined;
  const ports = [peer, election, clientPort ?? 0].map(Number);
  if (ports.some((port) => port > PORT_MAX)) return undefined;
  return {
    host: withoutBrackets(host),
    peerPort: Number(peer),
    electionPort: Number(election),
    role: role?.toLowerCase() === 'observer' ? 'observer' : 'participant',
    client:
      clientPort === undefined
        ? undefined
        : { host: clientHost === undefined ? undefined : withoutBrackets(clientHost), port: Number(clientPort) },
  };
}

/** Formats an address as it appears in `/zookeeper/config`. */
export function formatMemberAddress({ host, peerPort, electionPort, role, client }: MemberAddress): string {
  const member = `${bracketIpv6(host)}:${peerPort}:${electionPort}:${role}`;
  if (client === undefined) return member;
  return `${member};${client.host === undefined ? '' : `${bracketIpv6(client.host)}:`}${client.port}`;
}

function withoutBrackets(host: string): string {
  return host.replace(/^\[(.*)\]$/, '$1');
}
