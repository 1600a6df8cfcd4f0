import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls, type DetailedPeerCertificate, type TLSSocket } from 'node:tls';
import { bracketIpv6 } from '@reeve/base';
import { type CertificateExpiry, isExpiring, parseExpiry } from '@reeve/base/certificates';
import { setTimeout } from '@reeve/base/timers';
import { type ClientTls, getSecureContext } from '@reeve/client/tls';
import { type EnsembleView, ensembleView } from './ensemble-view.ts';
import { type MemberView, memberView } from './member-view.ts';

/** A member that responds more slowly counts as unreachable. */
const TIMEOUT_MS = 3_000;
const ANSWER_BYTES_MAX = 1024 * 1024;
const DEFAULT_PORT = 2181;

export interface ClientAddress {
  readonly host: string;
  readonly port: number;
}

export function parseAddresses(connectString: string): ClientAddress[] {
  const [hosts = ''] = connectString.split('/');
  return hosts.split(',').map((text) => {
    const [, bracketed, plain, port] = /^(?:\[([^\]]+)\]|([^:]*))(?::(\d+))?$/.exec(text.trim()) ?? [];
    return { host: bracketed ?? plain ?? text.trim(), port: port === undefined ? DEFAULT_PORT : Number(port) };
  });
}

/** Queries every server of a connect string. */
export async function queryEnsemble(connectString: string, tls: ClientTls | undefined): Promise<EnsembleView> {
  return ensembleView(await Promise.all(parseAddresses(connectString).map((address) => queryMember(address, tls))));
}

/** Queries a member with the four-letter words `srvr` and, where it is allowed, `mntr`. */
export async function queryMember(target: ClientAddress, tls: ClientTls | undefined): Promise<MemberView> {
  const address = `${bracketIpv6(target.host)}:${target.port}`;
  const [{ answer: srvr, chain }, mntr] = await Promise.all([
    exchange('srvr', target, tls),
    sendWord('mntr', target, tls),
  ]);
  const view = memberView(address, srvr, mntr);
  const { certificates: reported = [] } = view;
  // The chain also has the CA that this client trusts, and covers servers that report no certificates.
  const others = chain.filter(
    (expiry) =>
      isExpiring(expiry, Date.now()) &&
      !reported.some(({ subject, expiresAt }) => subject === expiry.subject && expiresAt === expiry.expiresAt),
  );
  return others.length === 0 ? view : { ...view, certificates: [...reported, ...others] };
}

/** Sends a four-letter word. Resolves to `undefined` if there is no response. */
export async function sendWord(
  word: string,
  target: ClientAddress,
  tls: ClientTls | undefined,
): Promise<string | undefined> {
  return (await exchange(word, target, tls)).answer;
}

interface Exchange {
  readonly answer: string | undefined;
  /** The server's certificate and its issuers. */
  readonly chain: readonly CertificateExpiry[];
}

function exchange(word: string, target: ClientAddress, tls: ClientTls | undefined): Promise<Exchange> {
  return new Promise((resolve) => {
    const socket = tls === undefined ? connect(target) : connectSecurely(target, tls);
    let answer = '';
    let chain: Exchange['chain'] = [];
    socket.once('secureConnect', () => {
      chain = listChain((socket as TLSSocket).getPeerCertificate(true));
    });
    const timer = setTimeout(() => socket.destroy(), TIMEOUT_MS);
    socket.setEncoding('utf8');
    socket.once(tls === undefined ? 'connect' : 'secureConnect', () => socket.write(word));
    socket.on('data', (text) => {
      answer += text;
      if (answer.length > ANSWER_BYTES_MAX) socket.destroy();
    });
    socket.on('error', () => {});
    socket.once('close', () => {
      clearTimeout(timer);
      resolve({ answer: answer === '' ? undefined : answer, chain });
    });
  });
}

function listChain(leaf: DetailedPeerCertificate): readonly CertificateExpiry[] {
  const chain = new Set<DetailedPeerCertificate>();
  for (let next = leaf; next?.raw !== undefined && !chain.has(next); next = next.issuerCertificate) chain.add(next);
  return [...chain].flatMap(
    (one) => parseExpiry(one === leaf ? 'client port' : 'CA of the client port', one.raw) ?? [],
  );
}

function connectSecurely({ host, port }: ClientAddress, tls: ClientTls): Socket {
  const { servername } = tls;
  const secureContext = getSecureContext(tls);
  const name = servername ?? (isIP(host) === 0 ? host : undefined);
  return connectTls({ host, port, secureContext, ...(name === undefined ? {} : { servername: name }) });
}
