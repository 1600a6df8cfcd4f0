import { hostname, userInfo } from 'node:os';

/** Returns user@host, recorded as the author of changes. */
export function localIdentity(): string {
  return `${userName()}@${hostname()}`;
}

/** Falls back to the uid, because a user in a container may have no name. */
export function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return String(process.getuid?.() ?? 'unknown');
  }
}
