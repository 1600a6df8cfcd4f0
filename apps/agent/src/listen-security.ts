import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { createSecureContext } from 'node:tls';
import { isLoopback, messageOf } from '@reeve/base';
import type { ClientTls } from '@reeve/client';
import { AgentError } from './agent-error.ts';

const SERVER_AUTH = '1.3.6.1.5.5.7.3.1';

type Certificate = Pick<ClientTls, 'cert' | 'key'>;

/** What decides whether a port for logs and releases uses TLS. */
export interface ListenSecurity {
  /** The process's settings for the coordinators. With them, other machines are served only over TLS. */
  readonly tls?: ClientTls | undefined;
  /** The certificate to serve. Default: the client certificate in `tls`. `plain`: the operator allows plain HTTP. */
  readonly listenCertificate?: Certificate | 'plain' | undefined;
}

export interface ServedCertificate {
  readonly certificate: Certificate;
  /** The name that clients verify, unless the certificate names the address. */
  readonly name: string | undefined;
}

/** Returns undefined for plain HTTP. @throws AgentError `agent_options_invalid` */
export function chooseCertificate(
  host: string,
  { tls, listenCertificate }: ListenSecurity,
): ServedCertificate | undefined {
  if (listenCertificate === 'plain') return undefined;
  if (listenCertificate === undefined && (tls === undefined || isLoopback(host))) return undefined;
  const certificate = listenCertificate ?? (tls as ClientTls);
  const refuse = (problem: string) =>
    new AgentError(
      { code: 'agent_options_invalid', option: 'listenCertificate' },
      `Refusing to serve logs and releases on ${host} without TLS: ${problem}. Pass --listen-cert with a server certificate from the cluster's CA ("listenCert" in reeve.yaml), or --listen-plain on a trusted network.`,
    );
  const { cert, key } = certificate;
  if (cert === undefined || key === undefined)
    throw refuse('the cluster uses TLS, but this process has no certificate');
  let parsed: X509Certificate;
  try {
    createSecureContext({ cert: Buffer.from(cert), key: Buffer.from(key) });
    parsed = new X509Certificate(cert);
  } catch (error) {
    throw refuse(`the certificate or its key is unusable (${messageOf(error)})`);
  }
  if (parsed.keyUsage?.includes(SERVER_AUTH) === false) throw refuse('the certificate is only for clients');
  if (hasName(parsed, host)) return { certificate, name: undefined };
  const name = listNames(parsed).find((one) => hasName(parsed, one));
  if (name === undefined) throw refuse('the certificate names no host');
  return { certificate, name };
}

function hasName(certificate: X509Certificate, name: string): boolean {
  return (isIP(name) === 0 ? certificate.checkHost(name) : certificate.checkIP(name)) !== undefined;
}

function listNames({ subjectAltName = '', subject = '' }: X509Certificate): readonly string[] {
  const names = `${subjectAltName}\n${subject}`.matchAll(/(?:^|, )(?:DNS:|IP Address:|CN=)([\w*.:-]+)/gm);
  return [...names].map(([, name = '']) => name.replace('*', 'any'));
}
