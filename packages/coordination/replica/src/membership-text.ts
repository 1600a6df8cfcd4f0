import type { EnsembleMember, Membership } from '@reeve/zab';

/** The znode from which clients read the ensemble configuration. */
export const MEMBERSHIP_PATH = '/zookeeper/config';

/** Parses a server specification into its canonical text and role. */
export type ParseServerSpec = (text: string) => Pick<EnsembleMember, 'role' | 'place'> | undefined;

const LINE = /^server\.(\d{1,3})=(.+)$/;

/** Formats a membership as ZooKeeper does: one line per member, then the version. */
export function membershipText({ members, version }: Membership): string {
  const lines = members.map(({ id, place }) => `server.${id}=${place}`);
  return [...lines, `version=${version.toString(16)}`].join('\n');
}

/** Parses the output of `membershipText`. Returns undefined for any other text. */
export function readMembership(text: string, readPlace: ParseServerSpec): Membership | undefined {
  const lines = text.split('\n');
  const version = /^version=([0-9a-f]{1,16})$/.exec(lines.pop() ?? '')?.[1];
  const members = readMembers(lines, readPlace);
  return version === undefined || members === undefined
    ? undefined
    : { members, version: Number.parseInt(version, 16) };
}

/** Parses `server.N=spec` lines. Returns undefined for an invalid line or a duplicate id. */
export function readMembers(
  lines: readonly string[],
  readPlace: ParseServerSpec,
): readonly EnsembleMember[] | undefined {
  const members = new Map<number, EnsembleMember>();
  for (const text of lines) {
    const [, number, written] = LINE.exec(text.trim()) ?? [];
    const place = written === undefined ? undefined : readPlace(written);
    const id = Number(number);
    if (place === undefined || id < 1 || members.has(id)) return undefined;
    members.set(id, { id, ...place });
  }
  return [...members.values()];
}
