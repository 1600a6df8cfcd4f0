import { findExpiry } from '@reeve/base/certificates';
import { readConsoleCertificates } from '@reeve/console/certificates';
import type { HeldCertificate } from '@reeve/console/ensemble';
import type { CallOptions, Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import type { TlsFiles } from '../../input/tls-files.ts';

/** Returns this client's certificate, and those that the consoles have reported. */
export async function readCertificates(
  reeve: Reeve,
  files: TlsFiles | undefined,
  options: CallOptions,
): Promise<readonly HeldCertificate[]> {
  const { connection, layout } = getSession(reeve);
  const own = files?.cert === undefined ? undefined : findExpiry(files.cert, connection.tls?.cert ?? '');
  const others = await connection.run(
    (client, request) => readConsoleCertificates(client, layout.root, request),
    options,
  );
  return own === undefined ? others : [{ ...own, holder: 'this client' }, ...others];
}
