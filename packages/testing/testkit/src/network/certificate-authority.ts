import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryDirectory } from '../temporary-directory.ts';

/** Paths of the PEM files of a certificate and its key. */
export interface IssuedCertificate {
  readonly key: string;
  readonly cert: string;
  /** Key and certificate in one file. */
  readonly both: string;
}

export interface CertificateOptions {
  /** The subject in OpenSSL's `-subj` format: `/O=Acme/CN=alice`. */
  readonly subject: string;
  /** Default: `ec`, because its keys are fast to generate. */
  readonly key?: 'ec' | 'rsa';
  /** Encrypts the key. */
  readonly password?: string;
  /** The host names in OpenSSL's `subjectAltName` format. Default: `localhost` and 127.0.0.1. */
  readonly hosts?: string;
}

const DAYS = '2';

/** Issues real certificates with the `openssl` command. */
export class CertificateAuthority {
  /** Path of the CA certificate in PEM format. */
  readonly cert: string;
  readonly #directory = temporaryDirectory();
  readonly #key: string;
  #issued = 0;

  constructor(name = 'Test CA') {
    this.cert = this.#path('ca.crt');
    this.#key = this.#path('ca.key');
    const made = ['-keyout', this.#key, '-out', this.cert, '-days', DAYS, '-subj', `/CN=${name}`];
    openssl(['req', '-x509', ...KEY_OPTIONS.ec, '-nodes', ...made]);
  }

  /** Generates a key and a certificate signed by this authority. */
  issue({
    subject,
    key = 'ec',
    password,
    hosts = 'DNS:localhost,IP:127.0.0.1',
  }: CertificateOptions): IssuedCertificate {
    this.#issued += 1;
    const file = (extension: string) => this.#path(`${this.#issued}.${extension}`);
    const names = file('ext');
    writeFileSync(names, `subjectAltName=${hosts}\n`);
    const secret = password === undefined ? ['-nodes'] : ['-passout', `pass:${password}`];
    const request = ['-keyout', file('key'), '-out', file('csr'), '-utf8', '-multivalue-rdn', '-subj', subject];
    openssl(['req', '-new', ...KEY_OPTIONS[key], ...secret, ...request]);
    const signed = ['-in', file('csr'), '-out', file('crt'), '-days', DAYS, '-extfile', names];
    openssl(['x509', '-req', '-CA', this.cert, '-CAkey', this.#key, '-CAcreateserial', ...signed]);
    writeFileSync(file('pem'), readFileSync(file('key'), 'utf8') + readFileSync(file('crt'), 'utf8'));
    return { key: file('key'), cert: file('crt'), both: file('pem') };
  }

  /** Writes a certificate and its key to a PKCS12 file, and returns the path. */
  pkcs12({ key, cert }: IssuedCertificate, password: string): string {
    const file = cert.replace(/crt$/, 'p12');
    openssl(['pkcs12', '-export', '-inkey', key, '-in', cert, '-out', file, '-passout', `pass:${password}`]);
    return file;
  }

  /** Writes the CA certificate, without its key, to a PKCS12 file, and returns the path. */
  pkcs12OfTrust(password: string): string {
    const file = this.#path('trust.p12');
    openssl(['pkcs12', '-export', '-nokeys', '-in', this.cert, '-out', file, '-passout', `pass:${password}`]);
    return file;
  }

  #path(name: string): string {
    return join(this.#directory, name);
  }
}

const KEY_OPTIONS = {
  ec: ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256'],
  rsa: ['-newkey', 'rsa:2048'],
} as const;

function openssl(args: readonly string[]): void {
  execFileSync('openssl', args, { stdio: 'pipe' });
}
