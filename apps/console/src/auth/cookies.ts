import { createHmac } from 'node:crypto';
import { isSameSecret } from '@reeve/base/http';

/**
 * Cookie name prefix and attributes. Browsers accept a `__Host-` cookie only from this exact host over TLS, so neither
 * a sibling subdomain nor a network attacker can replace it.
 */
const KINDS = {
  tls: { prefix: '__Host-', attributes: 'Path=/; Secure; HttpOnly' },
  plain: { prefix: '', attributes: 'Path=/api/v1; HttpOnly' },
} as const;

/** Issues and verifies signed cookies. A browser has one session cookie: that of a link, an API key or a user. */
export class Cookies {
  readonly #secret: Buffer;
  readonly #attributes: string;
  /** Cookies are not scoped by port, so each console on a machine needs its own cookie name. */
  readonly #name: string;

  constructor(secret: Buffer, transport: keyof typeof KINDS) {
    const { prefix, attributes } = KINDS[transport];
    this.#secret = secret;
    this.#attributes = attributes;
    this.#name = `${prefix}reeve-${this.sign('name').replaceAll(/\W/g, '').slice(0, 8)}`;
  }

  /** Returns a `Set-Cookie` header that ends the session. */
  clear(): string {
    return this.#header('', 0);
  }

  #header(value: string, maxAgeS: number): string {
    return `${this.#name}=${value}; ${this.#attributes}; SameSite=Strict; Max-Age=${maxAgeS}`;
  }

  /** Returns a `Set-Cookie` header that starts a session. It is valid only for the same `audience`. */
  issue(encoded: string, { audience, lifetimeMs }: { readonly audience: string; readonly lifetimeMs: number }): string {
    return this.#header(this.#seal(`session ${audience}`, encoded), Math.ceil(lifetimeMs / 1_000));
  }

  /** Returns the content of the session cookie, if it is authentic. */
  read(cookies: string, audience: string): string | undefined {
    return this.#unseal(`session ${audience}`, readCookie(cookies, this.#name));
  }

  /** Returns a `Set-Cookie` header for a cookie that a navigation from another site also carries. It grants no access. */
  issueLax(name: string, text: string, lifetimeMs: number): string {
    return this.#laxHeader(name, this.#seal(`lax ${name}`, text), lifetimeMs / 1_000);
  }

  clearLax(name: string): string {
    return this.#laxHeader(name, '', 0);
  }

  readLax(cookies: string, name: string): string | undefined {
    return this.#unseal(`lax ${name}`, readCookie(cookies, `${this.#name}-${name}`));
  }

  /** Lists the lax cookies whose names start with `prefix`, with the space that each takes in the header. */
  listLax(cookies: string, prefix: string): readonly { readonly name: string; readonly length: number }[] {
    const pattern = new RegExp(`^\\s*${this.#name}-(${prefix}[\\w-]+)=`);
    return cookies.split(';').flatMap((cookie) => {
      const [, name] = pattern.exec(cookie) ?? [];
      return name === undefined ? [] : [{ name, length: cookie.length }];
    });
  }

  #laxHeader(name: string, value: string, maxAgeS: number): string {
    return `${this.#name}-${name}=${value}; ${this.#attributes}; SameSite=Lax; Max-Age=${maxAgeS}`;
  }

  #seal(purpose: string, text: string): string {
    return `${text}.${this.sign(`${purpose} ${text}`)}`;
  }

  #unseal(purpose: string, value: string): string | undefined {
    const text = value.slice(0, value.lastIndexOf('.'));
    return isSameSecret(value, this.#seal(purpose, text)) ? text : undefined;
  }

  /** Signs `text`. Each caller starts it with its own word, so that a signature is valid for only one purpose. */
  sign(text: string): string {
    return createHmac('sha256', this.#secret).update(text).digest('base64url');
  }
}

function readCookie(cookies: string, name: string): string {
  const found = cookies.split(';').find((cookie) => cookie.trim().startsWith(`${name}=`));
  return found === undefined ? '' : found.trim().slice(name.length + 1);
}
