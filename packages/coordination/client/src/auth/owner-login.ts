import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';
import { isLoopback } from '@reeve/base';
import { readKernelFile } from '@reeve/base/platform';
import { isListeningAt, OWNER_FILE, OWNER_USER, type OwnerOffer, parseOwnerFile } from '@reeve/wire';
import type { SocketEnds } from '../connection.ts';
import type { NoCredentials, SaslCredentials } from './sasl-login.ts';

const FILE_BYTES_MAX = 128;
const ESTABLISHED = '01';
const OPT_OUT = 'To admit everyone, start the coordinator with --allow-anonymous';

/**
 * Reads the credential that a coordinator on this machine has generated for its owner.
 *
 * The server may be another user's process, which relays the login to the real coordinator. So the user name, which
 * the proof covers, includes the dialled address, and a coordinator accepts only its own. A proxy gets a proof without
 * an address only if it runs as this user or as the owner.
 */
export function findOwnerCredentials(
  { file, addresses }: OwnerOffer,
  ends: SocketEnds,
  readSocketTable = () => readKernelFile('/proc/net/tcp') + readKernelFile('/proc/net/tcp6'),
): SaslCredentials | NoCredentials {
  const shown = JSON.stringify(file.slice(0, 200));
  const isLocal = isLoopback(ends.remoteAddress) || ends.remoteAddress === ends.localAddress;
  const owner = isLocal ? readOwnerFile(file) : undefined;
  if (owner === undefined) {
    return {
      reason: `it requires a credential. Ask its owner for the line in ${shown}, and set REEVE_AUTH to it. ${OPT_OUT}`,
    };
  }
  const { password, uid } = owner;
  const dialled = `${ends.remoteAddress}:${ends.remotePort}`;
  if (isListeningAt(addresses, dialled)) return { user: `${OWNER_USER}@${dialled}`, password };
  if (isServedBy([uid, process.geteuid?.()], ends, readSocketTable())) return { user: OWNER_USER, password };
  return {
    reason: `${dialled} is a proxy that may belong to another user. If you trust it, set REEVE_AUTH to the line in ${shown}`,
  };
}

/** The server chooses the path, so it must not lead to a pipe, a device or a network share. */
function readOwnerFile(file: string): { readonly password: string; readonly uid: number } | undefined {
  if (!/^\/(?![/\\])/.test(file) || !file.endsWith(`/${OWNER_FILE}`)) return undefined;
  let fd: number | undefined;
  try {
    fd = openSync(file, constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOFOLLOW);
    const stats = fstatSync(fd);
    const bytes = Buffer.alloc(FILE_BYTES_MAX);
    const password = stats.isFile() ? parseOwnerFile(bytes.toString('latin1', 0, readSync(fd, bytes))) : undefined;
    return password === undefined ? undefined : { password, uid: stats.uid };
  } catch {
    return undefined;
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}

/** Whether the other end of the connection belongs to one of the users. Only Linux has the table; see proc_net(5). */
function isServedBy(uids: readonly (number | undefined)[], ends: SocketEnds, table: string): boolean {
  const toPort = (address = '') => Number.parseInt(address.split(':')[1] ?? '', 16);
  const sockets = table
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([, local, remote]) => toPort(local) === ends.remotePort && toPort(remote) === ends.localPort);
  return sockets.length > 0 && sockets.every((row) => row[3] === ESTABLISHED && uids.includes(Number(row[7])));
}
