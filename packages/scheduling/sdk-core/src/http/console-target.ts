import { invalidArgument } from '../submit/argument-checks.ts';

/** How to send requests. */
export interface HttpOptions {
  /** Replaces the global `fetch`. */
  readonly fetch?: typeof fetch | undefined;
  /** Sent with every request, for example to a proxy. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** The default timeout of operations in milliseconds. Defaults to 30000. */
  readonly timeoutMs?: number | undefined;
}

const API_PATH = '/api/v1';

/**
 * Returns the base URLs of the API, and the API key of an address that ends in `#key=`.
 *
 * @throws ReeveError `invalid_argument`
 */
export function parseConsoles(given: string | readonly string[] | undefined): {
  readonly urls: readonly string[];
  readonly key: string | undefined;
} {
  const texts = [given ?? []].flat().flatMap((text) => String(text).split(','));
  const parsed = texts.map(unquote).filter(Boolean).map(parseUrl);
  if (parsed.length === 0) {
    const advice = "Pass { console: 'https://reeve.example.com' }. On a server, you can set REEVE_CONSOLE instead.";
    throw invalidArgument('The address of the console is missing.', { advice });
  }
  return {
    urls: parsed.map(({ origin, pathname }) => `${origin}${pathname.replace(/(\/api\/v1)?\/*$/, '')}${API_PATH}`),
    key: parsed.map(({ hash }) => /[#&]key=([^&]+)/.exec(hash)?.[1]).find(Boolean),
  };
}

function parseUrl(text: string): URL {
  // In a page, a path is relative to the page's origin.
  const page: { readonly href: string } | undefined = text.startsWith('/')
    ? Reflect.get(globalThis, 'location')
    : undefined;
  try {
    const url = new URL(text, page?.href);
    if (/^https?:$/.test(url.protocol) && `${url.username}${url.password}${url.search}` === '') return url;
  } catch {
    // Reported below.
  }
  // The text may contain a key, so the message does not quote it.
  const advice = 'Use an http or https URL without a user or a query, such as https://reeve.example.com.';
  throw invalidArgument('Invalid address of the console.', { advice });
}

/** Removes the spaces and quotes that a value from an environment file may have. */
export function unquote(text: string): string {
  return text.trim().replace(/^["']|["']$/g, '');
}

/** @throws ReeveError `invalid_argument` */
export function toHeaders(given: HttpOptions['headers']): Headers {
  try {
    return new Headers(given);
  } catch {
    throw invalidArgument('`headers` has an invalid name or value.');
  }
}

/** Returns a copy of the headers with a key or token. */
export function withBearer(headers: Headers, secret: string): { readonly headers: Headers } {
  const copy = new Headers(headers);
  copy.set('authorization', `Bearer ${secret}`);
  return { headers: copy };
}
