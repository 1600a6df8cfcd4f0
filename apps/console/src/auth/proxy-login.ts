import type { IncomingHttpHeaders } from 'node:http';
import { tryParseJson } from '@reeve/base';
import { Networks } from '../http/networks.ts';
import type { User } from './users/user.ts';

/** A trusted reverse proxy. It reports the client's address, and may authenticate users. */
export interface ProxyOptions {
  /** The proxy's IP addresses or networks. */
  readonly addresses: readonly string[];
  /** The header with the user's name. Absent if the proxy does not authenticate. */
  readonly header?: string | undefined;
  readonly groupsHeader?: string | undefined;
  /** Default: a comma. */
  readonly groupsSeparator?: string | undefined;
}

/** Rejects commas: if the header was sent twice, it is unclear which value is the proxy's. */
const NAME = /^(?=.*\S)[^,\p{Cc}]{1,256}$/u;
const ADDRESS = /^[^@\s]+@[^@\s]+$/;

/** Reads the user from a trusted proxy's headers. */
export class ProxyLogin {
  readonly #options: ProxyOptions;
  readonly #proxies: Networks;
  readonly #separator: string;
  /** Granted groups whose names contain the separator, such as LDAP names, with their form in `#frame`. */
  readonly #compound: readonly (readonly [name: string, framed: string])[];

  constructor(options: ProxyOptions, grantedGroups: Iterable<string>) {
    this.#options = options;
    this.#proxies = new Networks(options.addresses);
    this.#separator = options.groupsSeparator ?? ',';
    this.#compound = [...grantedGroups]
      .filter((name) => name.includes(this.#separator))
      .map((name) => [name, this.#frame(this.#split(name))]);
  }

  /** The headers are ignored unless the request comes from the proxy. */
  readUser({ headers, ip = '' }: { readonly headers: IncomingHttpHeaders; readonly ip?: string }): User | undefined {
    const subject = readHeader(headers, this.#options.header);
    if (!NAME.test(subject) || !this.#proxies.has(ip)) return undefined;
    const groups = this.#parseGroups(readHeader(headers, this.#options.groupsHeader).normalize());
    return { via: 'proxy', subject, ...(ADDRESS.test(subject) && { email: subject }), groups };
  }

  /** Proxies do not escape the separator, so a name that contains it arrives as consecutive items. */
  #parseGroups(text: string): readonly string[] {
    const list = text.startsWith('[') ? tryParseJson(Buffer.from(text)) : undefined;
    if (Array.isArray(list)) return list.filter((item) => typeof item === 'string');
    const items = this.#split(text);
    const framed = this.#frame(items);
    const compound = this.#compound.filter(([, wanted]) => framed.includes(wanted)).map(([name]) => name);
    return [...new Set([...compound, ...items])];
  }

  #split(text: string): readonly string[] {
    return text
      .split(this.#separator)
      .map((item) => item.trim())
      .filter((item) => item !== '');
  }

  #frame(items: readonly string[]): string {
    return ['', ...items, ''].join(this.#separator);
  }
}

/** Node.js decodes headers as Latin-1, but proxies send UTF-8. */
function readHeader(headers: IncomingHttpHeaders, name: string | undefined): string {
  const value = name && headers[name.toLowerCase()];
  return typeof value === 'string' ? Buffer.from(value, 'latin1').toString().trim() : '';
}
