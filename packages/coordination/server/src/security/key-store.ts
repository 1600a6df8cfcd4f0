import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { codeOf, decodePem, decodeText, messageOf } from '@reeve/base';
import type { StoreConfig } from './security-config.ts';
import { SecurityError, type SecurityFacts } from './security-error.ts';

/** A private key and its certificate chain, in PEM format. */
export interface KeyPair {
  readonly key: string;
  /** The leaf certificate, followed by its issuers. */
  readonly cert: string;
}

/**
 * Reads a private key and its certificate chain.
 *
 * @throws SecurityError
 */
export async function readKeyPair(store: StoreConfig, nowMs: number): Promise<KeyPair> {
  const { pems, password } = await contents(store);
  const certificates = parseCertificates(pems, store);
  const pem = PRIVATE_KEY.exec(pems)?.[0];
  if (pem === undefined) throw unusable(store, 'the file contains no private key');
  const key = decryptKey(pem, { store, password });
  const own = certificates.find((certificate) => certificate.checkPrivateKey(key));
  if (own === undefined) throw unusable(store, 'the private key does not match any certificate in the file');
  checkValidity(own, store, nowMs);
  const others = certificates.filter((certificate) => certificate !== own);
  return {
    key: key.export({ type: 'pkcs8', format: 'pem' }).toString(),
    cert: [own, ...others].map(String).join('\n'),
  };
}

/**
 * Reads the certificates of a trust store, in PEM format.
 *
 * @throws SecurityError
 */
export async function readTrusted(store: StoreConfig): Promise<readonly string[]> {
  const { pems } = await contents(store);
  return parseCertificates(pems, store).map(String);
}

const PRIVATE_KEY = /-----BEGIN (?:[A-Z]+ )*PRIVATE KEY-----[^-]+-----END (?:[A-Z]+ )*PRIVATE KEY-----/;
const CERTIFICATES = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

interface Contents {
  readonly pems: string;
  readonly password: string;
}

async function contents(store: StoreConfig): Promise<Contents> {
  const { setting, location, passwordPath, keyLocation } = store;
  const bytes = await read(setting, location);
  const password =
    passwordPath === undefined
      ? store.password
      : decodeText(await read(setting.replace('location', 'passwordPath'), passwordPath), {
          source: passwordPath,
        }).replace(/(?<![\r\n])[\r\n]+$/, '');
  const ownKey = keyLocation === undefined ? '' : decodePem(await read('--tls-key', keyLocation));
  if (detectType(store, bytes) === 'PEM') return { pems: `${ownKey}\n${decodePem(bytes)}`, password };
  try {
    // Loaded lazily, because node-forge is as large as this whole package.
    const { pkcs12Contents } = await import('./pkcs12.ts');
    return { pems: pkcs12Contents(bytes, password), password };
  } catch (error) {
    throw unusable(store, `not a PKCS12 file, or the password is wrong: ${messageOf(error)}`, error);
  }
}

async function read(setting: string, file: string): Promise<Buffer> {
  try {
    return await readFile(file);
  } catch (error) {
    const reason = codeOf(error) === 'ENOENT' ? 'file not found' : `cannot read the file: ${messageOf(error)}`;
    throw new SecurityError({ code: 'security_file_unreadable', setting, file, reason }, { cause: error });
  }
}

const JAVA_KEY_STORE = 0xfeedfeed;
/** The first byte of a PKCS12 file: an ASN.1 SEQUENCE tag. */
const SEQUENCE = 0x30;

function detectType(store: StoreConfig, bytes: Buffer): 'PEM' | 'PKCS12' {
  const { location } = store;
  if (bytes.length >= 4 && bytes.readUInt32BE(0) === JAVA_KEY_STORE) {
    const reason = `JKS key stores are not supported; convert it with "keytool -importkeystore -srckeystore ${location} -destkeystore ${location}.p12 -deststoretype PKCS12"`;
    throw failure(store, 'key_store_type_unsupported', reason);
  }
  if (store.type !== undefined) return store.type;
  if (/\.(p12|pfx)$/i.test(location)) return 'PKCS12';
  return bytes[0] === SEQUENCE && !/\.(pem|crt|cer|key)$/i.test(location) ? 'PKCS12' : 'PEM';
}

function parseCertificates(pems: string, store: StoreConfig): readonly X509Certificate[] {
  const found = pems.match(CERTIFICATES) ?? [];
  if (found.length === 0) throw unusable(store, 'the file contains no certificate');
  try {
    return found.map((pem) => new X509Certificate(pem));
  } catch (error) {
    throw unusable(store, `the file contains an invalid certificate: ${messageOf(error)}`, error);
  }
}

function decryptKey(pem: string, { store, password }: { readonly store: StoreConfig; readonly password: string }) {
  try {
    return createPrivateKey({ key: pem, passphrase: password });
  } catch (error) {
    const reason = `cannot read the private key; check the password: ${messageOf(error)}`;
    throw unusable(store, reason, error);
  }
}

function checkValidity(certificate: X509Certificate, store: StoreConfig, nowMs: number): void {
  const { subject, validFrom, validTo } = certificate;
  const name = subject.replaceAll('\n', ', ');
  if (Date.parse(validTo) <= nowMs) {
    throw failure(store, 'certificate_not_valid', `the certificate of ${name} expired on ${validTo}`);
  }
  if (Date.parse(validFrom) > nowMs) {
    throw failure(store, 'certificate_not_valid', `the certificate of ${name} is not valid before ${validFrom}`);
  }
}

function unusable(store: StoreConfig, reason: string, cause?: unknown): SecurityError {
  return failure(store, 'key_store_unusable', reason, cause);
}

function failure(store: StoreConfig, code: SecurityFacts['code'], reason: string, cause?: unknown): SecurityError {
  return new SecurityError({ code, setting: store.setting, file: store.location, reason }, { cause });
}
