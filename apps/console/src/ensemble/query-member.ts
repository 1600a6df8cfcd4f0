import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { bracketIpv6 } from '@reeve/base';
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
  const ask = (word: string) => sendWord(word, target, tls);
  const [srvr, mntr] = await Promise.all([ask('srvr'), ask('mntr')]);
  return memberView(address, srvr, mntr);
}

/** Sends a four-letter word. Resolves to `undefined` if there is no response. */
export function sendWord(word: string, target: ClientAddress, tls: ClientTls | undefined): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = tls === undefined ? connect(target) : connectSecurely(target, tls);
    let answer = '';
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
      resolve(answer === '' ? undefined : answer);
    });
  });
}

function connectSecurely({ host, port }: ClientAddress, tls: ClientTls): Socket {
  const { servername } = tls;
  const secureContext = getSecureContext(tls);
  const name = servername ?? (isIP(host) === 0 ? host : undefined);
  return connectTls({ host, port, secureContext, ...(name === undefined ? {} : { servername: name }) });
}
