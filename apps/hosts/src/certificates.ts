import { generateKeyPair, randomBytes } from 'node:crypto';
import { isIP } from 'node:net';
import { promisify } from 'node:util';
import forge from 'node-forge';

/** A certificate and its private key, both PEM-encoded. */
export interface Certificate {
  readonly certificate: string;
  readonly key: string;
}

const YEARS = 10;
const KEY_BITS = 2_048;
/** Certificates are backdated, so that hosts whose clocks are behind accept them. */
const CLOCK_SKEW_MS = 86_400_000;
const AGENT_NAME = 'agent.reeve.invalid';
const DNS = 2;
const IP = 7;

/** Creates a self-signed certificate authority. */
export function createAuthority(name: string): Promise<Certificate> {
  const use = { name: 'keyUsage', critical: true, keyCertSign: true, cRLSign: true };
  return createCertificate({ name, extensions: [{ name: 'basicConstraints', critical: true, cA: true }, use] });
}

/** Issues a server and client certificate for a host name or IP address. */
export function issueCertificate(host: string, authority: Certificate): Promise<Certificate> {
  const altName = isIP(host) === 0 ? { type: DNS, value: host } : { type: IP, ip: host };
  const extensions = [
    { name: 'basicConstraints', cA: false },
    { name: 'extKeyUsage', serverAuth: true, clientAuth: true },
    { name: 'subjectAltName', altNames: [altName] },
  ];
  return createCertificate({ name: host, extensions, authority });
}

/** Issues the certificate of agents and workers. Tasks can read its key, so it names no machine, and is not for clients. */
export function issueAgentCertificate(authority: Certificate): Promise<Certificate> {
  const extensions = [
    { name: 'basicConstraints', cA: false },
    { name: 'extKeyUsage', serverAuth: true },
    { name: 'subjectAltName', altNames: [{ type: DNS, value: AGENT_NAME }] },
  ];
  return createCertificate({ name: AGENT_NAME, extensions, authority });
}

interface CertificateRequest {
  readonly name: string;
  readonly extensions: object[];
  /** The issuer. Without one, the certificate is self-signed. */
  readonly authority?: Certificate;
}

async function createCertificate({ name, extensions, authority }: CertificateRequest): Promise<Certificate> {
  const { pki, md } = forge;
  const { publicKey, privateKey: key } = await promisify(generateKeyPair)('rsa', {
    modulusLength: KEY_BITS,
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
  const certificate = pki.createCertificate();
  certificate.publicKey = pki.publicKeyFromPem(publicKey);
  // RFC 5280 requires a positive serial number, and OpenSSL rejects leading zeros.
  certificate.serialNumber = `01${randomBytes(16).toString('hex')}`;
  const { notBefore, notAfter } = certificate.validity;
  notBefore.setTime(Date.now() - CLOCK_SKEW_MS);
  notAfter.setFullYear(notAfter.getFullYear() + YEARS);
  certificate.setSubject([{ name: 'commonName', value: name }]);
  const issuer = authority === undefined ? certificate : pki.certificateFromPem(authority.certificate);
  certificate.setIssuer(issuer.subject.attributes);
  // RFC 5280 requires both identifiers, and so does strict verification, which is the default of Python 3.13 and newer.
  certificate.setExtensions([
    ...extensions,
    { name: 'subjectKeyIdentifier' },
    { name: 'authorityKeyIdentifier', keyIdentifier: readKeyIdentifier(issuer) },
  ]);
  certificate.sign(pki.privateKeyFromPem(authority?.key ?? key), md.sha256.create());
  return { certificate: pki.certificateToPem(certificate).replaceAll('\r\n', '\n'), key };
}

/** An operator's own authority may have derived its identifier in another way, and a different one breaks the chain. */
function readKeyIdentifier(issuer: forge.pki.Certificate): string {
  const stated = issuer.getExtension('subjectKeyIdentifier') as { readonly subjectKeyIdentifier: string } | null;
  return stated
    ? forge.util.hexToBytes(stated.subjectKeyIdentifier)
    : forge.pki.getPublicKeyFingerprint(issuer.publicKey, { type: 'RSAPublicKey', encoding: 'binary' });
}
