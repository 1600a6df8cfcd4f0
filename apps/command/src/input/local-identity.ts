import { hostname } from 'node:os';
import { userName } from '@reeve/base/platform';

/** Returns user@host, recorded as the author of changes. */
export function localIdentity(): string {
  return `${userName()}@${hostname()}`;
}
