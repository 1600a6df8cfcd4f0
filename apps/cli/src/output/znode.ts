import { formatZxid } from '@reeve/base';
import type { Acl, Stat } from '@reeve/client';
import type { Detail } from '@reeve/command/output/details';
import { count, formatTime } from '@reeve/command/output/format';
import { NO_SESSION } from '@reeve/wire';

const LETTERS = 'rwcda';

/** Formats ACL permissions as letters: read, write, create, delete, admin. */
export function permsText(perms: number): string {
  return [...LETTERS].filter((_, bit) => (perms & (1 << bit)) !== 0).join('');
}

/** Formats an ACL as `scheme:id:perms`, as ZooKeeper tools do. */
export function aclText(acl: readonly Acl[]): string {
  return acl.map(({ perms, id }) => `${id.scheme}:${id.id}:${permsText(perms)}`).join(', ');
}

/** Returns the owning session of an ephemeral znode, or undefined for other znodes. */
export function ownerSession({ ephemeralOwner }: Stat): string | undefined {
  return ephemeralOwner === NO_SESSION ? undefined : `0x${ephemeralOwner.replace(/^0+/, '')}`;
}

/** Formats the metadata of a znode. */
export function statDetails(stat: Stat, acl: readonly Acl[] | undefined, now: number): readonly Detail[] {
  return [
    ['size', count(stat.dataLength, 'byte')],
    ['children', String(stat.numChildren)],
    ['version', `${stat.version} (children ${stat.cversion}, ACL ${stat.aversion})`],
    ['created', `${formatTime(stat.ctime, now)}, zxid ${formatZxid(stat.czxid)}`],
    ['modified', `${formatTime(stat.mtime, now)}, zxid ${formatZxid(stat.mzxid)}`],
    ['last child', `zxid ${formatZxid(stat.pzxid)}`],
    ['ephemeral', ownerSession(stat) === undefined ? undefined : `owned by session ${ownerSession(stat)}`],
    ['acl', acl === undefined ? undefined : aclText(acl)],
  ];
}
