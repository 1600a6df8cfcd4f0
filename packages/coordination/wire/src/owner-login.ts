/** Reeve's extension of SASL, by which a client logs in as the owner of a coordinator on its machine (ADR 102). */

/** The protocol version in the connect response of a coordinator that expects its owner's credential. */
export const OWNER_LOGIN_VERSION = 0x52;
/** The client's first SASL token. It asks for a challenge with an `OwnerOffer`. */
export const OWNER_LOGIN_TOKEN = 'reeve-owner';
/** The name of the credential's file in the data directory. */
export const OWNER_FILE = 'owner.auth';
export const OWNER_USER = 'owner';

/** Where a client finds the credential. The server has not proved either fact. */
export interface OwnerOffer {
  /** The absolute path of the credential's file. */
  readonly file: string;
  /** The addresses that the server listens on, as `IP:PORT` without brackets. */
  readonly addresses: readonly string[];
}

/** Returns the directives that a challenge gets in addition. */
export function formatOwnerOffer({ file, addresses }: OwnerOffer): string {
  return `,owner-file="${file.replace(/["\\]/g, '\\$&')}",owner-addresses="${addresses.join(' ')}"`;
}

export function parseOwnerOffer(directives: ReadonlyMap<string, string>): OwnerOffer {
  return { file: directives.get('owner-file') ?? '', addresses: directives.get('owner-addresses')?.split(' ') ?? [] };
}

/** The text of the credential's file, which is valid in `REEVE_AUTH`. */
export function formatOwnerFile(password: string): string {
  return `sasl:${OWNER_USER}:${password}\n`;
}

/** Returns the password. The strict format keeps a client from using any other secret that a server names. */
export function parseOwnerFile(text: string): string | undefined {
  return /^sasl:owner:([0-9a-f]{64})\n$/.exec(text)?.[1];
}

/** Whether a connection to `dialled`, an `IP:PORT` of this machine, ends at one of the listen addresses. */
export function isListeningAt(addresses: readonly string[], dialled: string): boolean {
  const port = dialled.slice(dialled.lastIndexOf(':') + 1);
  const wildcards = /^[\d.]+:\d+$/.test(dialled) ? ['::', '0.0.0.0'] : ['::'];
  return addresses.includes(dialled) || wildcards.some((host) => addresses.includes(`${host}:${port}`));
}
