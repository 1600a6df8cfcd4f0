import { hostname } from 'node:os';
import { Gauge, type Registry } from '@prometheus-io/client';
import { codeOf, ignoreCodes, type Logger, messageOf } from '@reeve/base';
import { type CertificateExpiry, isExpiring, toExpirySample } from '@reeve/base/certificates';
import { setInterval } from '@reeve/base/timers';
import type { Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { toCertificatesFolder } from './ensemble/console-certificates.ts';
import { encodeRecord } from './records.ts';

const INTERVAL_MS = 5_000;
const WRITE_MS_MAX = 3_000;

export interface CertificateReporterOptions {
  readonly reeve: Reeve;
  readonly readCertificates: () => readonly CertificateExpiry[];
  readonly registry: Registry;
  readonly logger: Logger;
}

/** Reports the certificates in front of this console as a metric, and the expiring ones to the cluster. Returns a function that stops it. */
export function reportCertificates(options: CertificateReporterOptions): () => void {
  const { reeve, readCertificates, registry, logger } = options;
  new Gauge({
    name: 'reeve_console_certificate_expiry_seconds',
    help: 'Seconds until a file of --watch-certificate expires. `state` is valid or expiring',
    labelNames: ['source', 'state'],
    registers: [registry],
    collect() {
      this.reset();
      for (const expiry of readCertificates()) this.set(...toExpirySample(expiry, Date.now()));
    },
  });
  let isPublished = false;
  let hasWarned = false;
  const publish = async () => {
    const expiring = readCertificates().filter((expiry) => isExpiring(expiry, Date.now()));
    if (expiring.length === 0 && !isPublished) return;
    isPublished = true;
    const data = encodeRecord({
      certificates: expiring.map((expiry) => ({ ...expiry, holder: `console on ${hostname()}` })),
    });
    await writeOwnRecord(reeve, data);
    isPublished = expiring.length > 0;
  };
  const tick = () =>
    void publish().catch((error: unknown) => {
      if (codeOf(error) !== 'no_auth' || hasWarned)
        return logger.debug({ reason: messageOf(error) }, 'cannot report a certificate');
      hasWarned = true;
      logger.warn(
        { event: 'certificate_unreported' },
        'a certificate expires soon, but only an operator can report that to the cluster',
      );
    });
  tick();
  const timer = setInterval(tick, INTERVAL_MS);
  return () => clearInterval(timer);
}

function writeOwnRecord(reeve: Reeve, data: Buffer): Promise<void> {
  const { connection, layout } = getSession(reeve);
  const folder = toCertificatesFolder(layout.root);
  return connection.run(
    async (client, request) => {
      const path = `${folder}/${client.sessionId}`;
      const known = await client.getData(path, request).catch(ignoreCodes('no_node'));
      if (known?.data?.equals(data)) return;
      if (known !== undefined) return void (await client.setData(path, data, request));
      await client.create(folder, null, request).catch(ignoreCodes('node_exists'));
      await client.create(path, data, { ...request, mode: 'ephemeral' });
    },
    { timeoutMs: WRITE_MS_MAX },
  );
}
