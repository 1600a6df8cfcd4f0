import { bracketIpv6 } from '@reeve/base';
import type { CoordinatorReport, MemberAddress, MemberInfo, ObserverReport } from '@reeve/server';
import type { CommandFields } from './json-text.ts';

type Address = { readonly host: string | undefined; readonly port: number } | undefined;

/** `leader`: the current leader, and whether it is this member. */
export function leader(report: CoordinatorReport): CommandFields {
  const quorum = report.quorum();
  if (quorum === undefined) return { error: 'server is not initialized' };
  return {
    is_leader: quorum.isLeader,
    leader_id: quorum.leader?.id ?? -1,
    leader_ip: quorum.leader?.place?.host ?? '',
  };
}

/** `observers`: the observers that are in sync with this leader. */
export function observers(report: CoordinatorReport): CommandFields {
  const known = report.quorum()?.observers ?? [];
  return { synced_observers: known.length, observers: known.map(observer) };
}

/** Omits ZooKeeper's `requests` field, which is not tracked. */
function observer({ id, zxid, link }: ObserverReport): CommandFields {
  return {
    remote_socket_address: link === undefined ? '' : `/${addressText({ host: link.address, port: link.port })}`,
    sid: id,
    established: link?.sinceMs ?? 0,
    queued_packets: link?.waitingWrites ?? 0,
    queued_packets_size: link?.waitingBytes ?? 0,
    packets_received: link?.traffic.received ?? 0,
    packets_sent: link?.traffic.sent ?? 0,
    last_zxid: zxid,
  };
}

/** `voting_view`: the voting members and their addresses. */
export function votingView(report: CoordinatorReport): CommandFields {
  const participants = report.quorum()?.participants ?? [];
  return { current_config: Object.fromEntries(participants.map((member) => [member.id, voter(member)])) };
}

function voter({ role, place }: MemberInfo): CommandFields {
  const listed = (address: Address) => (address === undefined ? [] : [addressText(address)]);
  return {
    server_addresses: listed(peerAddress(place)),
    election_addresses: listed(electionAddress(place)),
    client_address: addressText(place?.client),
    learner_type: role,
  };
}

/** `zabstate`: this member's role and Zab phase. */
export function zabState(report: CoordinatorReport): CommandFields {
  const quorum = report.quorum();
  if (quorum === undefined) return { voting: false, zabstate: '' };
  const { own, client } = quorum;
  return {
    myid: own.id,
    is_leader: quorum.isLeader,
    quorum_address: addresses(peerAddress(own.place)),
    election_address: addresses(electionAddress(own.place)),
    client_address: addressText(client),
    voting: own.role === 'participant',
    last_zxid: `0x${quorum.lastZxid.toString(16)}`,
    zab_epoch: quorum.epoch,
    zab_counter: quorum.counter,
    zabstate: quorum.zabState,
  };
}

/** Formats a single address like ZooKeeper's `MultipleAddresses`. A member's own address counts as reachable. */
function addresses(address: Address): CommandFields {
  if (address === undefined) return { empty: true };
  const one = addressText(address);
  return {
    empty: false,
    all_addresses: [one],
    all_reachable_addresses: [one],
    one,
    reachable_address: one,
    wildcard_addresses: [addressText({ host: undefined, port: address.port })],
    all_ports: [address.port],
    all_host_strings: [address.host ?? ''],
    all_reachable_addresses_or_all: [one],
    reachable_or_one: one,
  };
}

function peerAddress(place: MemberAddress | undefined): Address {
  return place && { host: place.host, port: place.peerPort };
}

function electionAddress(place: MemberAddress | undefined): Address {
  return place && { host: place.host, port: place.electionPort };
}

function addressText(address: Address): string {
  if (address === undefined) return '';
  const { host = '0.0.0.0', port } = address;
  return `${bracketIpv6(host)}:${port}`;
}
