import { X509Certificate } from 'node:crypto';

/** When a certificate expires. Times are milliseconds since the epoch. */
export interface CertificateExpiry {
  /** The file, or the address that presented it. */
  readonly source: string;
  readonly subject: string;
  readonly expiresAt: number;
  /** From this time on, it counts as expiring. */
  readonly warnAt: number;
}

const WARNING_MS_MAX = 30 * 86_400_000;
/** Tools such as cert-manager renew when a third of the lifetime is left, which must not cause a warning. */
const WARNING_SHARE = 1 / 4;
const SUBJECT_LENGTH_MAX = 200;
const PEM = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/**
 * Returns the certificate of a PEM chain or trust store that needs renewal first. A later certificate with the same
 * subject replaces an earlier one. Invalid certificates are left to the TLS layer, which reports them.
 */
export function findExpiry(source: string, pems: string | Uint8Array): CertificateExpiry | undefined {
  const bySubject = new Map<string, CertificateExpiry>();
  for (const pem of Buffer.from(pems).toString().match(PEM) ?? []) {
    const expiry = parseExpiry(source, pem);
    if (expiry !== undefined && expiry.expiresAt > (bySubject.get(expiry.subject)?.expiresAt ?? -Infinity))
      bySubject.set(expiry.subject, expiry);
  }
  return [...bySubject.values()].sort((a, b) => a.warnAt - b.warnAt)[0];
}

/** Takes one certificate as PEM or DER. Returns undefined if it is invalid. */
export function parseExpiry(source: string, certificate: string | Uint8Array): CertificateExpiry | undefined {
  try {
    const { subject = '', validFrom, validTo } = new X509Certificate(certificate);
    const expiresAt = Date.parse(validTo);
    const warningMs = Math.min(WARNING_MS_MAX, Math.round((expiresAt - Date.parse(validFrom)) * WARNING_SHARE));
    const name = subject.replaceAll('\n', ', ').slice(0, SUBJECT_LENGTH_MAX);
    return { source, subject: name, expiresAt, warnAt: expiresAt - warningMs };
  } catch {
    return undefined;
  }
}

export function isExpiring({ warnAt }: CertificateExpiry, now: number): boolean {
  return now >= warnAt;
}

/** The labels and the value of a certificate's gauge. */
export function toExpirySample(expiry: CertificateExpiry, now: number) {
  const labels = { source: expiry.source, state: isExpiring(expiry, now) ? 'expiring' : 'valid' };
  return [labels, Math.round((expiry.expiresAt - now) / 1_000)] as const;
}
