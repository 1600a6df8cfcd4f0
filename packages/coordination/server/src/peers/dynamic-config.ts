import { closeSync, fsyncSync, openSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { membershipText } from '@reeve/replica';
import type { Membership } from '@reeve/zab';

/**
 * Atomically and durably replaces the file of `server.N` lines. The version is written as a comment, because ZooKeeper
 * rejects a dynamic configuration file that has a `version` key.
 */
export function writeDynamicConfig(file: string, membership: Membership): void {
  const temporary = `${file}.tmp`;
  withDescriptor(temporary, 'w', (fd) => {
    writeFileSync(fd, `${membershipText(membership).replace(/^version=/m, VERSION_MARK)}\n`);
    fsyncSync(fd);
  });
  renameSync(temporary, file);
  withDescriptor(dirname(file), 'r', fsyncSync);
}

/** Parses the version comment of a dynamic configuration file. Returns 0 if there is none. */
export function parseVersionComment(text: string): number {
  return Number.parseInt(VERSION_LINE.exec(text)?.[1] ?? '0', 16);
}

const VERSION_MARK = '#version=';
const VERSION_LINE = new RegExp(`^${VERSION_MARK}([0-9a-f]{1,14})\\s*$`, 'm');

/** Whether two memberships have the same members and addresses, ignoring order. */
export function sameMembers(one: Membership, other: Membership): boolean {
  const normalize = ({ members }: Membership) => membershipText({ members: members.toSorted(byId), version: 0 });
  return normalize(one) === normalize(other);
}

function byId(one: { readonly id: number }, other: { readonly id: number }): number {
  return one.id - other.id;
}

function withDescriptor(path: string, flags: 'r' | 'w', use: (fd: number) => void): void {
  const fd = openSync(path, flags);
  try {
    use(fd);
  } finally {
    closeSync(fd);
  }
}
