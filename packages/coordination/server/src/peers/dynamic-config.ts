import { renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { membershipText } from '@reeve/replica';
import { nodeEpochDisk } from '@reeve/storage';
import type { Membership } from '@reeve/zab';

/**
 * Atomically and durably replaces the file of `server.N` lines. The version is written as a comment, because ZooKeeper
 * rejects a dynamic configuration file that has a `version` key.
 */
export function writeDynamicConfig(file: string, membership: Membership): void {
  const temporary = `${file}.tmp`;
  writeFileSync(temporary, `${membershipText(membership).replace(/^version=/m, VERSION_MARK)}\n`, { flush: true });
  renameSync(temporary, file);
  nodeEpochDisk.syncDirectory(dirname(file));
}

/** Parses the version comment of a dynamic configuration file. Returns 0 if there is none. */
export function parseVersionComment(text: string): number {
  return Number.parseInt(VERSION_LINE.exec(text)?.[1] ?? '0', 16);
}

const VERSION_MARK = '#version=';
const VERSION_LINE = new RegExp(`^${VERSION_MARK}([0-9a-f]{1,14})\\s*$`, 'm');

/** Whether two memberships have the same members and addresses, ignoring order. */
export function sameMembers(one: Membership, other: Membership): boolean {
  const normalize = ({ members }: Membership) =>
    membershipText({ members: members.toSorted((a, b) => a.id - b.id), version: 0 });
  return normalize(one) === normalize(other);
}
