import type { ConnectionOptions } from 'node:tls';
import type { ClientTls } from '@reeve/client';

/** The certificate must name the advertised host, or the server name that the client expects of coordinators. */
export async function toHistoryTlsOptions({ ca, servername }: ClientTls): Promise<ConnectionOptions> {
  const { checkServerIdentity: check } = await import('node:tls');
  return {
    ...(ca && { ca: Buffer.from(ca) }),
    checkServerIdentity: (host, certificate) => check(host, certificate) && check(servername ?? host, certificate),
  };
}
