import type { ErrorName, RequestOf } from '@reeve/wire';
import type { EnsembleMember, Membership, ZabStatus } from '@reeve/zab';
import { type ParseServerSpec, readMembers } from './membership-text.ts';

/** A smaller ensemble can only be set up by configuration, not by a reconfig request. */
const PARTICIPANTS_MIN = 2;
/** Session ids start with the member id in one byte. */
const MEMBER_ID_MAX = 255;

/** The state of the ensemble when a reconfig request arrives. */
export interface EnsembleState {
  readonly status: ZabStatus;
  /** Whether an earlier reconfiguration is still uncommitted. */
  readonly change: 'under_way' | 'none';
  readonly readPlace: ParseServerSpec;
}

/** Returns the members after a `reconfig` request, or the error to reply with (ZooKeeper's PrepRequestProcessor). */
export function planReconfiguration(
  { joiningServers, leavingServers, newMembers, curConfigId }: RequestOf<'reconfig'>,
  { status, change, readPlace }: EnsembleState,
): readonly EnsembleMember[] | ErrorName {
  const { membership } = status;
  if (change === 'under_way') return 'reconfig_in_progress';
  if (curConfigId !== -1 && curConfigId !== membership.version) return 'bad_version';
  const members = newMembers
    ? readMembers(splitList(newMembers), readPlace)
    : applyIncrementalChange(membership, { joining: joiningServers, leaving: leavingServers }, readPlace);
  if (members === undefined || filterParticipants(members).length < PARTICIPANTS_MIN) return 'bad_arguments';
  return hasQuorum(members, status) ? members : 'new_config_no_quorum';
}

/** Whether Reeve supports these member ids. ZooKeeper has no such limit, so this is checked after authorization. */
export function hasSupportedIds(members: readonly EnsembleMember[]): boolean {
  return members.every(({ id }) => id <= MEMBER_ID_MAX);
}

function applyIncrementalChange(
  { members }: Membership,
  { joining, leaving }: { readonly joining: string; readonly leaving: string },
  readPlace: ParseServerSpec,
): readonly EnsembleMember[] | undefined {
  const joiners = readMembers(splitList(joining), readPlace);
  const leavers = new Set(splitList(leaving).map((id) => Number(id.replace(/^server\./, ''))));
  if (joiners === undefined || [...leavers].some((id) => !Number.isInteger(id))) return undefined;
  const after = new Map(members.map((member) => [member.id, member]));
  for (const id of leavers) after.delete(id);
  for (const joiner of joiners) after.set(joiner.id, joiner);
  return [...after.values()].sort((a, b) => a.id - b.id);
}

/** List items are separated by commas or newlines. */
function splitList(list: string): string[] {
  return list.split(/[,\n]/).flatMap((one) => one.trim() || []);
}

function filterParticipants(members: readonly EnsembleMember[]): readonly EnsembleMember[] {
  return members.filter(({ role }) => role === 'participant');
}

/** Whether a majority of the new participants, counting the leader, is in sync with the leader. */
function hasQuorum(members: readonly EnsembleMember[], { leader, learners }: ZabStatus): boolean {
  const present = new Set(learners.flatMap(({ member, phase }) => (phase === 'caught_up' ? member : [])));
  const participants = filterParticipants(members);
  const count = participants.filter(({ id }) => id === leader || present.has(id)).length;
  return count > participants.length / 2;
}
