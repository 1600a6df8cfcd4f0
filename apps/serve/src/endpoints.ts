import { bracketIpv6 } from '@reeve/base';
import { isLoopback, isWildcard } from '@reeve/command/input/listen-host';
import type { TlsFiles } from '@reeve/command/input/tls-files';
import { CONSOLE_PORT } from '@reeve/command/processes/console-port';
import type { Section, ServeConfig } from './config/schema.ts';

const CLIENT_PORT = 2181;
const HISTORY_PORT = 7181;
export const LOOPBACK_HOST = '127.0.0.1';

export interface Certificate {
  readonly cert: string;
  readonly key: string;
}

/** Where a component listens. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
  readonly certificate: Certificate | undefined;
}

export type Member = Section<'members'>[number];

export function findOwnMember({ members, id }: ServeConfig): Member | undefined {
  return members?.find((member) => member.id === id);
}

function findHost(config: ServeConfig): string {
  return config.host ?? findOwnMember(config)?.host ?? LOOPBACK_HOST;
}

function toCertificate({ cert, key }: Section<'http'> = {}): Certificate | undefined {
  return cert === undefined ? undefined : { cert, key: key ?? cert };
}

function findClientPort({ coordinator }: ServeConfig, member: Member | undefined): number {
  return member?.port ?? (coordinator || undefined)?.port ?? CLIENT_PORT;
}

export function locateCoordinator(config: ServeConfig): Endpoint {
  const host = (config.coordinator || undefined)?.host ?? findHost(config);
  return { host, port: findClientPort(config, findOwnMember(config)), certificate: toCertificate(config.tls) };
}

/** Clients find history through the coordinators, so on one machine it needs no fixed port. */
export function locateHistory(config: ServeConfig): Endpoint {
  const { host = findHost(config), port } = config.history || {};
  if (isLoopback(host)) return { host, port: port ?? 0, certificate: undefined };
  return { host, port: port ?? HISTORY_PORT, certificate: toCertificate(config.tls) };
}

export function locateHttp(config: ServeConfig): Endpoint {
  const { host = findHost(config), port = CONSOLE_PORT, plain } = config.http ?? {};
  const shared = isLoopback(host) || plain ? undefined : toCertificate(config.tls);
  return { host, port, certificate: toCertificate(config.http) ?? shared };
}

/** Formats a listen address as one that this machine can connect to. */
export function formatAddress({ host, port }: Pick<Endpoint, 'host' | 'port'>): string {
  return `${bracketIpv6(isWildcard(host) ? LOOPBACK_HOST : host)}:${port}`;
}

/** The connect string of the components. Undefined if only the running coordinator knows its address. */
export function findConnect(config: ServeConfig): string | undefined {
  const { connect, members, coordinator } = config;
  if (connect !== undefined) return connect;
  if (members !== undefined) {
    return members.map((member) => formatAddress({ host: member.host, port: findClientPort(config, member) })).join();
  }
  const own = locateCoordinator(config);
  return own.port === 0 || (coordinator || undefined)?.config !== undefined ? undefined : formatAddress(own);
}

/** The TLS settings of the components as clients of the coordinators. */
export function findClientTls({ tls }: ServeConfig): TlsFiles | undefined {
  if (tls === undefined) return undefined;
  const own = tls.clientCertificates ? toCertificate(tls) : undefined;
  return { ca: tls.ca, cert: own?.cert, key: own?.key, servername: tls.servername };
}
