import type { EnsembleMember, MemberId } from '@reeve/zab';

/** The address of a member, in the format of a `server.N` configuration line. */
export function formatAddress(id: MemberId, role: EnsembleMember['role']): string {
  return `10.1.0.${id}:2888:3888:${role};2181`;
}

/** Reads the role from such an address. */
export function readAddress(place: string): Pick<EnsembleMember, 'role' | 'place'> {
  return { role: place.includes(':observer') ? 'observer' : 'participant', place };
}
