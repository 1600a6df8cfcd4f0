/** The prefix of the zoo.cfg keys of a key store or trust store. */
export type StoreKey = `ssl.${'' | 'quorum.'}${'key' | 'trust'}Store`;

/** A key store or trust store. */
export interface StoreConfig {
  /** The name of the setting, for error messages. */
  readonly setting: `${StoreKey}.location` | '--tls-cert' | '--tls-ca';
  readonly location: string;
  /** The path of the private key, if it is in a separate PEM file. */
  readonly keyLocation?: string;
  /** Undefined means detect the type from the file's name or contents. */
  readonly type: 'PEM' | 'PKCS12' | undefined;
  readonly password: string;
  /** A file that contains the password. Overrides `password`. */
  readonly passwordPath: string | undefined;
}

/** TLS settings for client connections. */
export interface TlsConfig {
  readonly keyStore: StoreConfig;
  /** CA certificates for verifying clients. Required unless `clientAuth` is `none`. */
  readonly trustStore: StoreConfig | undefined;
  /** Whether a client certificate is required, optional or not requested. */
  readonly clientAuth: 'need' | 'want' | 'none';
  readonly versionMin: 'TLSv1.2' | 'TLSv1.3';
  readonly versionMax: 'TLSv1.2' | 'TLSv1.3';
  /** Colon-separated OpenSSL cipher names. Default: Node's. */
  readonly ciphers: string | undefined;
  readonly handshakeMs: number;
  /** Maximum concurrent handshakes. Further connections are closed. */
  readonly handshakesMax: number;
  /** Whether new connections use changed credential files. */
  readonly reload: 'on_change' | 'never';
}

/** Authentication schemes in addition to `digest` and `ip`. */
export interface IdentityConfig {
  /** Whether ACLs may use the `x509` scheme. */
  readonly x509: 'accepted' | 'refused';
  /** The certificate subject of the superuser. */
  readonly x509SuperUser: string | undefined;
  /** Whether ACLs may use the `sasl` scheme. */
  readonly sasl: 'accepted' | 'refused';
  readonly saslSuperUsers: ReadonlySet<string>;
  /** The source of SASL users and passwords. Undefined disables SASL. */
  readonly jaas: JaasConfig | undefined;
  /** Whether to close a connection after SASL authentication fails. */
  readonly saslFailed: 'close' | 'stay';
  /** If not empty, clients must authenticate with one of these schemes before any request. */
  readonly requiredSchemes: ReadonlySet<string>;
}

/** The JAAS file and section that define the SASL users. */
export interface JaasConfig {
  readonly file: string;
  readonly section: string;
  /** Overrides the password of the user `super`. */
  readonly superPassword: string | undefined;
}

/** Enables only `digest` and `ip`. */
export const identityDefaults: IdentityConfig = {
  x509: 'refused',
  x509SuperUser: undefined,
  sasl: 'refused',
  saslSuperUsers: new Set(),
  jaas: undefined,
  saslFailed: 'close',
  requiredSchemes: new Set(),
};

/** The default TLS handshake timeout and concurrency limit. */
export const HANDSHAKE_DEFAULTS = { handshakeMs: 5_000, handshakesMax: 250 } as const;
