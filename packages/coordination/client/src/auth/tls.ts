import { statSync } from 'node:fs';
import type { SecureContext, SecureContextOptions } from 'node:tls';

/**
 * TLS options. Keys and certificates are in PEM format. They are read for each new connection, so a getter can supply
 * rotated ones.
 */
export interface ClientTls {
  /** CA certificates used to verify the servers. Default: the system's trusted CAs. */
  readonly ca?: string | Uint8Array;
  /** The client certificate, for mutual TLS. Requires `key`. */
  readonly cert?: string | Uint8Array;
  readonly key?: string | Uint8Array;
  /** The passphrase of `key`. */
  readonly passphrase?: string;
  /** The name to verify server certificates against. Default: the host name in the connect string. */
  readonly servername?: string;
}

const PEM_FIELDS = ['ca', 'cert', 'key'] as const;
type PemField = (typeof PEM_FIELDS)[number];

/** The paths of a client's PEM files, and the server name. */
export type TlsPaths = { readonly [Field in PemField | 'servername']?: string | undefined };

/**
 * Returns TLS options whose PEM properties follow their files, so that new connections use rotated certificates. Do not
 * copy the result: a copy keeps the contents of that moment.
 *
 * @param read reads one file. Its errors reach the caller only for the first read.
 */
export function followTlsFiles(
  paths: TlsPaths,
  read: (field: PemField, file: string) => string | Uint8Array,
): ClientTls {
  const tls = paths.servername ? { servername: paths.servername } : {};
  for (const field of PEM_FIELDS) {
    const file = paths[field];
    if (file) Object.defineProperty(tls, field, { enumerable: true, get: followPem(file, () => read(field, file)) });
  }
  return tls;
}

function followPem(file: string, read: () => string | Uint8Array): () => string | Uint8Array {
  let pem = read();
  return () => {
    try {
      // A pipe can be read only once.
      const next = statSync(file).isFile() ? read() : pem;
      if (Buffer.from(next).includes('-----END ')) pem = next;
    } catch {
      // The file is being replaced. The previous contents stay in use.
    }
    return pem;
  };
}

const contexts = new WeakMap<ClientTls, { readonly source: string; readonly context: SecureContext }>();

/**
 * Returns the context for the current values of `tls`. If they have become unusable, as between the replacement of a
 * certificate and of its key, it returns the previous context.
 *
 * @throws if the values have never been usable
 */
export function getSecureContext(tls: ClientTls): SecureContext {
  const pems = PEM_FIELDS.flatMap((field) => {
    const pem = tls[field];
    return pem === undefined ? [] : [[field, Buffer.from(pem)] as const];
  });
  const source = pems.join();
  const known = contexts.get(tls);
  if (known?.source === source) return known.context;
  try {
    const context = createSecureContext({
      ...Object.fromEntries(pems),
      ...(tls.passphrase === undefined ? {} : { passphrase: tls.passphrase }),
      minVersion: 'TLSv1.2',
    });
    contexts.set(tls, { source, context });
    return context;
  } catch (error) {
    if (known === undefined) throw error;
    return known.context;
  }
}

/** Loads `node:tls` on first use, because every command of the CLI imports this file. */
function createSecureContext(options: SecureContextOptions): SecureContext {
  return process.getBuiltinModule('node:tls').createSecureContext(options);
}
