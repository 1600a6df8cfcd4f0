import { generateKeyPair, randomBytes } from 'node:crypto';
import { isIP } from 'node:net';
import { promisify } from 'node:util';
import forge from 'node-forge';

/** A certificate and its key, PEM. */
export interface Certificate {
  readonly certificate: string;
  readonly key: string;
}

const YEARS = 10;
const KEY_BITS = 2_048;
/** Clocks of machines differ: a certificate is valid for those that are behind. */
const CLOCKS_DIFFER_MS = 86_400_000;
const DNS = 2;
const IP = 7;

/** A new authority, which nothing trusts but what is given its certificate. */
export function makeAuthority(name: string): Promise<Certificate> {
  const use = { name: 'keyUsage', critical: true, keyCertSign: true, cRLSign: true };
  return make({ name, extensions: [{ name: 'basicConstraints', critical: true, cA: true }, use] });
}

/** A certificate by which a machine shows that it has this name or address, as a server and as a client. */
export function certify(host: string, authority: Certificate): Promise<Certificate> {
  const altName = isIP(host) === 0 ? { type: DNS, value: host } : { type: IP, ip: host };
  const extensions = [
    { name: 'basicConstraints', cA: false },
    { name: 'extKeyUsage', serverAuth: true, clientAuth: true },
    { name: 'subjectAltName', altNames: [altName] },
  ];
  return make({ name: host, extensions, authority });
}

interface Wanted {
  readonly name: string;
  readonly extensions: object[];
  /** Who signs it; itself unless given. */
  readonly authority?: Certificate;
}

async function make({ name, extensions, authority }: Wanted): Promise<Certificate> {
  const { pki, md } = forge;
  const { publicKey, privateKey: key } = await promisify(generateKeyPair)('rsa', {
    modulusLength: KEY_BITS,
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
  const certificate = pki.createCertificate();
  certificate.publicKey = pki.publicKeyFromPem(publicKey);
  // Positive, as the standard wants it, and without leading zeros, for which OpenSSL refuses a certificate.
  certificate.serialNumber = `01${randomBytes(16).toString('hex')}`;
  const { notBefore, notAfter } = certificate.validity;
  notBefore.setTime(Date.now() - CLOCKS_DIFFER_MS);
  notAfter.setFullYear(notBefore.getFullYear() + YEARS);
  certificate.setSubject([{ name: 'commonName', value: name }]);
  const issuer = authority === undefined ? certificate : pki.certificateFromPem(authority.certificate);
  certificate.setIssuer(issuer.subject.attributes);
  certificate.setExtensions(extensions);
  certificate.sign(pki.privateKeyFromPem(authority?.key ?? key), md.sha256.create());
  return { certificate: pki.certificateToPem(certificate), key };
}
