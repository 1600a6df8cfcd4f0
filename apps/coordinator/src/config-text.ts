import { parseZooCfg, type TlsConfig, type ZooCfg } from '@reeve/server';

/** Runs a coordinator from generated zoo.cfg lines. */
export interface TextOptions {
  readonly text: string;
  /** The origin of the lines, for messages. */
  readonly name: string;
  /** The id of this member, instead of a `myid` file. */
  readonly id?: number | undefined;
  /** The private key of the key stores, if it is in a file of its own. A zoo.cfg cannot express that. */
  readonly keyFile?: string | undefined;
}

/** @throws ConfigError */
export function parseConfigText({ text, name, id, keyFile }: TextOptions): ZooCfg {
  const { config, warnings } = parseZooCfg(text, name, id === undefined ? {} : { read: () => String(id) });
  if (keyFile === undefined) return { config, warnings };
  const withKey = <T extends TlsConfig>(tls: T | undefined) =>
    tls && { ...tls, keyStore: { ...tls.keyStore, keyLocation: keyFile } };
  const { tls, ensemble } = config;
  const secured = ensemble && { ...ensemble, security: { ...ensemble.security, tls: withKey(ensemble.security.tls) } };
  return { config: { ...config, tls: withKey(tls), ensemble: secured }, warnings };
}
