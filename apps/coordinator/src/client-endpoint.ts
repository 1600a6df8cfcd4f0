import { type GivenConfig, HANDSHAKE_DEFAULTS, identityDefaults } from '@reeve/server';

/** The PEM files for serving TLS. */
export interface TlsFiles {
  readonly cert: string;
  readonly key: string;
  /** CA certificates for verifying clients. If set, clients must present a certificate. */
  readonly ca?: string | undefined;
}

/** The client endpoint and its security settings. */
export interface ClientEndpoint {
  readonly host: string;
  readonly port?: number | undefined;
  /** Accepts only TLS connections. */
  readonly tls?: TlsFiles | undefined;
  /** The JAAS file with the SASL users. */
  readonly jaasFile?: string | undefined;
}

/** Builds the listener, TLS and authentication settings. */
export function endpointConfig({ host, port, tls, jaasFile }: ClientEndpoint): Partial<GivenConfig> {
  const jaas = jaasFile === undefined ? undefined : { file: jaasFile, section: 'Server', superPassword: undefined };
  return {
    host,
    ...(tls === undefined ? { port } : tlsEndpointConfig(tls, { host, port })),
    identity: {
      ...identityDefaults,
      x509: tls?.ca === undefined ? 'refused' : 'accepted',
      sasl: jaas === undefined ? 'refused' : 'accepted',
      jaas,
    },
  };
}

function tlsEndpointConfig(
  { cert, key, ca }: TlsFiles,
  { host, port = 2181 }: Pick<ClientEndpoint, 'host' | 'port'>,
): Partial<GivenConfig> {
  const store = { type: 'PEM', password: '', passwordPath: undefined } as const;
  return {
    port: 'none',
    secureHost: host,
    securePort: port,
    tls: {
      ...HANDSHAKE_DEFAULTS,
      keyStore: { ...store, setting: '--tls-cert', location: cert, keyLocation: key },
      trustStore: ca === undefined ? undefined : { ...store, setting: '--tls-ca', location: ca },
      clientAuth: ca === undefined ? 'none' : 'need',
      versionMin: 'TLSv1.2',
      versionMax: 'TLSv1.3',
      ciphers: undefined,
      reload: 'on_change',
    },
  };
}
