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
  return (instance.uriSpec ?? defaultSpec).replaceAll(VARIABLE, (_whole, name: string) =>
    partValue(name.trim(), instance),
  );
}

function partValue(name: string, instance: ServiceInstance): string {
  switch (name) {
    case 'scheme':
      return instance.sslPort === undefined ? 'http' : 'https';
    case 'name':
      return instance.service;
    case 'id':
    case 'address':
      return instance[name];
    case 'port':
      return String(instance.port ?? '');
    case 'ssl-port':
      return String(instance.sslPort ?? '');
    case 'registration-time-utc':
      return String(instance.registeredAt);
    case 'service-type':
      return instance.serviceType.toLowerCase();
    case '[':
      return '{';
    case ']':
      return '}';
    default:
      // As in Curator, unknown variables expand to an empty string.
      return '';
  }
}
