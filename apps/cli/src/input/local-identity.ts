import { hostname, userInfo } from 'node:os';

/** Who gives a command, for those who ask later: the user and the host. */
export function ownName(): string {
  return `${userName()}@${hostname()}`;
}

/** The user who gives a command. In a container it may have no name, only a number. */
export function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return String(process.getuid?.() ?? 'somebody');
  }
}
