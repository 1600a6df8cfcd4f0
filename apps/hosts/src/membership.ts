import { isIPv6 } from 'node:net';
import { bracketIpv6 } from '@reeve/base';
import { notFound, quote, refusal, usageError } from '@reeve/command/cli-error';

/** A member of the ensemble. */
export interface Member {
  readonly id: number;
  readonly host: string;
  readonly role: 'participant' | 'observer';
  /** The value of its `server.N` line. */
  readonly address: string;
}

/** A change of the ensemble. With both fields, it replaces a member. */
export interface MemberChange {
  readonly joining?: Member | undefined;
  readonly leaving?: Member | undefined;
}

/** The coordinators refuse a smaller ensemble. */
const VOTERS_MIN = 2;
const PORT_MAX = 65_535;
const ADDRESS = /^(\[[\da-f:.]+\]|[\w.-]+)(?::(\d+):(\d+))?(?::(participant|observer))?(;(?:[^\s,;]+:)?\d+)?$/i;

/** Parses `/zookeeper/config`. A single coordinator has no members. */
export function parseMembership(text: string): { readonly members: readonly Member[]; readonly version: number } {
  const members = [...text.matchAll(/^server\.(\d+)=(\[[^\]]+\]|[^:]*)(.*)$/gm)].map(
    ([, id, host = '', rest = '']): Member => ({
      id: Number(id),
      host: withoutBrackets(host),
      role: rest.includes(':observer') ? 'observer' : 'participant',
      address: host + rest,
    }),
  );
  return { members, version: Number.parseInt(/^version=(\w+)$/m.exec(text)?.[1] ?? '0', 16) };
}

/** A new member as the operator typed it. */
export interface MemberInput {
  readonly id: number;
  readonly address: string;
  readonly observer?: true | undefined;
}

/** @throws CliError `usage` */
export function parseMember({ id, address: given, observer }: MemberInput): Member {
  const text = given.trim();
  const [, host, peer = '2888', election = '3888', named, client = ''] =
    ADDRESS.exec(isIPv6(text) ? bracketIpv6(text) : text) ?? [];
  if (host === undefined || [peer, election].some((port) => Number(port) < 1 || Number(port) > PORT_MAX)) {
    const advice = 'Use the host, or the value of its server.N line, such as db4 or db4:2888:3888.';
    throw usageError(`Invalid member address ${quote(given)}`, advice);
  }
  const role = observer || named?.toLowerCase() === 'observer' ? 'observer' : 'participant';
  return { id, host: withoutBrackets(host), role, address: `${host}:${peer}:${election}:${role}${client}` };
}

/** Finds a member by id or host. @throws CliError */
export function findMember(members: readonly Member[], given: string): Member {
  const name = withoutBrackets(given.trim().toLowerCase());
  const [found, other] = members.filter(({ id, host }) => String(id) === name || host.toLowerCase() === name);
  if (other !== undefined) throw usageError(`Several members run on ${quote(given)}`, 'Pass the id of the member.');
  if (found !== undefined) return found;
  const advice = `The members are ${members.map(describeMember).join(', ')}.`;
  throw notFound(`Member ${quote(given)} not found`, advice);
}

/** Whether the ensemble already has the result of the change. */
export function isApplied(members: readonly Member[], { joining, leaving }: MemberChange): boolean {
  const hasJoined = (wanted: Member) =>
    members.some(({ id, address }) => id === wanted.id && toPeerAddress(address) === toPeerAddress(wanted.address));
  const hasLeft = leaving === undefined || leaving.id === joining?.id || members.every(({ id }) => id !== leaving.id);
  return hasLeft && (joining === undefined || hasJoined(joining));
}

/** Returns the members after a change. @throws CliError `refused` if they are no valid ensemble */
export function applyChange(members: readonly Member[], { joining, leaving }: MemberChange): readonly Member[] {
  const rest = members.filter(({ id }) => id !== leaving?.id);
  const toEndpoint = ({ address }: Member) => toPeerAddress(address).replace(/:\d+:\w+$/, '');
  const rival = joining && rest.find((one) => one.id === joining.id || toEndpoint(one) === toEndpoint(joining));
  if (rival !== undefined) {
    const advice = 'Give the new member its own id and address, or use "reeve coordinator members replace".';
    throw refusal(`Member ${describeMember(rival)} has the same id or address`, advice);
  }
  const after = joining === undefined ? rest : [...rest, joining];
  if (listVoters(after).length >= VOTERS_MIN) return after;
  throw refusal(`At least ${VOTERS_MIN} voting members must remain`, 'Add another member first.');
}

/** @param active the ids of the leader and of the coordinators that are in sync with it @throws CliError `refused` */
export function requireQuorum(members: readonly Member[], active: ReadonlySet<number>): void {
  const voters = listVoters(members);
  const down = voters.filter(({ id }) => !active.has(id));
  if (down.length * 2 < voters.length) return;
  throw refusal(
    `The change would lose the quorum: only ${voters.length - down.length} of ${voters.length} voting members would be active`,
    `Not active: ${down.map(describeMember).join(', ')}. Repair, replace or remove failed members first.`,
  );
}

export function listVoters(members: readonly Member[]): readonly Member[] {
  return members.filter(({ role }) => role === 'participant');
}

export function describeMember({ id, host }: Member): string {
  return `${id} (${host})`;
}

/** Drops the client address, which the coordinators may have reformatted. */
function toPeerAddress(address: string): string {
  return address.replace(/;.*/, '').toLowerCase();
}

function withoutBrackets(host: string): string {
  return host.replace(/^\[(.*)\]$/, '$1');
}
