import type { ServiceInstance } from './service-instance.ts';

/** A literal or a variable in a URI template. Curator's `UriSpec.Part`. */
export interface UriPart {
  readonly value: string;
  readonly variable: boolean;
}

/** Matches `{name}`. `{[}` and `{]}` stand for literal braces. */
const VARIABLE = /\{([^{}]*)\}/g;

/** Parses a template such as `{scheme}://{address}:{port}`. */
export function parseUriSpec(text: string): readonly UriPart[] {
  const parts: UriPart[] = [];
  let end = 0;
  for (const match of text.matchAll(VARIABLE)) {
    if (match.index > end) parts.push({ value: text.slice(end, match.index), variable: false });
    parts.push({ value: match[1]?.trim() ?? '', variable: true });
    end = match.index + match[0].length;
  }
  if (end < text.length) parts.push({ value: text.slice(end), variable: false });
  return parts;
}

export function formatUriSpec(parts: readonly UriPart[]): string {
  return parts.map(({ value, variable: isVariable }) => (isVariable ? `{${value}}` : value)).join('');
}

/**
 * Expands an instance's `uriSpec`, like Curator's `buildUriSpec`. Without a `uriSpec`, returns `http://address:port`,
 * or an `https` URI if the instance has an `sslPort`.
 */
export function uriOf(instance: ServiceInstance): string {
  const { sslPort, port } = instance;
  const defaultSpec = `{scheme}://{address}${(sslPort ?? port) === undefined ? '' : `:${sslPort ?? port}`}`;
  const values = new Map<string, string | number | undefined>([
    ['scheme', sslPort === undefined ? 'http' : 'https'],
    ['name', instance.service],
    ['id', instance.id],
    ['address', instance.address],
    ['port', port],
    ['ssl-port', sslPort],
    ['registration-time-utc', instance.registeredAt],
    ['service-type', instance.serviceType.toLowerCase()],
    ['[', '{'],
    [']', '}'],
  ]);
  // As in Curator, unknown variables expand to an empty string.
  return (instance.uriSpec ?? defaultSpec).replaceAll(VARIABLE, (_, name: string) =>
    String(values.get(name.trim()) ?? ''),
  );
}
