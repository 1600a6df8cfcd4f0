import { tryParseJson } from '@reeve/base';
import type { CertificateExpiry } from '@reeve/base/certificates';

/** A follower or observer, as reported by its leader. */
export interface LearnerView {
  readonly id: number;
  readonly role: string;
  readonly phase: string;
  readonly behind: number;
  readonly silentMs: number;
}

/** The leader's report on the ensemble. */
interface LeaderView {
  /** Number of voting members. */
  readonly quorumSize: number;
  /** Voting followers that have caught up. */
  readonly syncedFollowers: number;
  readonly learners: readonly LearnerView[];
}

/** Memory or disk space that runs low. At `critical`, the member refuses new work. */
export interface Shortage {
  readonly resource: string;
  readonly level: 'warning' | 'critical';
  readonly detail: string;
}

/** A `server.N` line. */
export interface MemberPlace {
  readonly id: number;
  /** The host of its peer address and, if that differs, of its client address. In lower case. */
  readonly hosts: readonly string[];
  readonly clientPort: number | undefined;
  /** Whether it is the member that has answered. */
  readonly isOwn: boolean;
}

/** A member's report on itself. */
export interface MemberView {
  /** The address that was queried. */
  readonly address: string;
  readonly state: 'serving' | 'not_serving' | 'unreachable';
  /** leader, follower, observer, standalone or read-only. */
  readonly role: string | undefined;
  readonly id: number | undefined;
  readonly epoch: number | undefined;
  readonly zxid: number | undefined;
  readonly outstanding: number | undefined;
  /** Number of znodes and their approximate size. */
  readonly znodes: number | undefined;
  readonly dataBytes: number | undefined;
  /** The cluster whose data it has. Present for a Reeve member that serves and allows `mntr`. */
  readonly clusterId?: string | undefined;
  /** Why it cannot join the ensemble, and what to do. */
  readonly obstacle?: { readonly code: string; readonly message: string } | undefined;
  /** Present while it receives the leader's history. */
  readonly isSynchronizing?: true;
  /** Present if members have different data, while no majority shows which is right. */
  readonly mismatch?: string;
  /** Present for a leader that can compare the replicas. */
  readonly canCompare?: true;
  /** Present for a leader that allows `mntr`. */
  readonly leading: LeaderView | undefined;
  /** Its worst shortage, if any. */
  readonly pressure?: Shortage;
  /** The certificates that expire soon, if any. */
  readonly certificates?: readonly CertificateExpiry[];
  /** The members of its ensemble. Present for a Reeve member that serves. */
  readonly membership?: readonly MemberPlace[];
}

const EPOCH_SIZE = 2 ** 32;

/** Parses the responses to `srvr` and `mntr`. Either may be missing or disallowed. */
export function memberView(address: string, answer: string | undefined, mntr = ''): MemberView {
  const srvr = answer ?? '';
  const find = (pattern: RegExp) => pattern.exec(srvr)?.[1];
  const role = find(/^Mode: (.+)$/m);
  const zxid = parseNumber(find(/^Zxid: (0x[0-9a-f]+)$/m));
  const mismatch = find(/^Mismatch: (.+)$/m);
  const members = find(/^Members: (.+)$/m);
  const figures = new Map([...mntr.matchAll(/^(\w+)\t(.*)$/gm)].map(([, name = '', value = '']) => [name, value]));
  return {
    address,
    state: toState(answer, role),
    role,
    id: parseNumber(figures.get('reeve_coordinator_member_id')),
    epoch: parseNumber(figures.get('reeve_coordinator_epoch')) ?? (zxid && Math.floor(zxid / EPOCH_SIZE)),
    zxid,
    outstanding: parseNumber(find(/^Outstanding: (\d+)$/m)),
    znodes: parseNumber(find(/^Node count: (\d+)$/m)),
    dataBytes: parseNumber(figures.get('zk_approximate_data_size')),
    clusterId: figures.get('reeve_coordinator_cluster_id') || undefined,
    obstacle: parseObstacle(srvr),
    leading: role === 'leader' ? parseLeader(figures) : undefined,
    ...parsePressure(srvr),
    ...(mismatch !== undefined && { mismatch }),
    ...parseCertificates(srvr),
    ...(members !== undefined && { membership: parseMembership(members) }),
    ...(/^Comparisons: /m.test(srvr) && { canCompare: true }),
    ...(/^Synchronizing: /m.test(srvr) && { isSynchronizing: true }),
  };
}

function parsePressure(srvr: string): Pick<MemberView, 'pressure'> {
  const [, resource, level, detail = ''] = /^Pressure: (\w+) (warning|critical): (.*)$/m.exec(srvr) ?? [];
  return resource === undefined ? {} : { pressure: { resource, level: level as Shortage['level'], detail } };
}

function parseCertificates(srvr: string): Pick<MemberView, 'certificates'> {
  const certificates = [...srvr.matchAll(/^Certificate: (\{.*\})$/gm)].flatMap(
    ([, json = '']) => (tryParseJson(Buffer.from(json)) as CertificateExpiry | undefined) ?? [],
  );
  return certificates.length === 0 ? {} : { certificates };
}

function parseMembership(line: string): readonly MemberPlace[] {
  const places = line.toLowerCase().matchAll(/(\*?)(\d+)=(\[[^\]]+\]|[^: ]+)[^; ]*(?:;(?:(\S+):)?(\d+))?/g);
  return Array.from(places, ([, own, id, host = '', clientHost = host, port]) => ({
    id: Number(id),
    hosts: [...new Set([host, clientHost])],
    clientPort: parseNumber(port),
    isOwn: own === '*',
  }));
}

function toState(srvr: string | undefined, role: string | undefined): MemberView['state'] {
  if (srvr === undefined) return 'unreachable';
  return role === undefined ? 'not_serving' : 'serving';
}

function parseObstacle(srvr: string): MemberView['obstacle'] {
  const [, code, message] = /^Blocked: (\w+): (.+)$/m.exec(srvr) ?? [];
  return code === undefined || message === undefined ? undefined : { code, message };
}

function parseLeader(figures: ReadonlyMap<string, string>): LeaderView | undefined {
  const quorumSize = parseNumber(figures.get('zk_quorum_size'));
  const syncedFollowers = parseNumber(figures.get('zk_synced_followers'));
  if (quorumSize === undefined || syncedFollowers === undefined) return undefined;
  const learners = [...figures].flatMap(([name, value]) => parseLearner(name, value) ?? []);
  return { quorumSize, syncedFollowers, learners };
}

function parseLearner(name: string, value: string): LearnerView | undefined {
  const [, id] = /^reeve_coordinator_learner_(\d+)$/.exec(name) ?? [];
  const [, role, phase, behind, silent] = /^(\w+) (\w+) .*behind=(\d+) silent=(\d+)ms$/.exec(value) ?? [];
  if (id === undefined || role === undefined || phase === undefined) return undefined;
  return { id: Number(id), role, phase, behind: Number(behind), silentMs: Number(silent) };
}

function parseNumber(text: string | undefined): number | undefined {
  return text === undefined || text === '' ? undefined : Number(text);
}
