import { hasStoppedOverData, type MemberView, parseAddresses, queryMember } from '@reeve/console/ensemble';
import { clientTls } from './input/tls-files.ts';
import type { Settings } from './settings.ts';

/** Why a session could not be opened. */
export interface Diagnosis {
  readonly cause: 'nobody_answers' | 'no_quorum' | 'no_writes' | 'too_busy';
  readonly message: string;
  readonly advice: string;
}

/** Queries the coordinators to explain a failed connection. `reason` is the error of the last attempt. */
export async function diagnoseConnection({ connect, tls }: Target, reason: string): Promise<Diagnosis> {
  const secured = clientTls(tls).tls;
  const members = await Promise.all(parseAddresses(connect).map((place) => queryMember(place, secured)));
  return diagnose(connect, { members, reason });
}

type Target = Pick<Settings, 'connect' | 'tls'>;

/** The state of each coordinator, and the connection error. */
export interface Findings {
  readonly members: readonly Pick<MemberView, 'state' | 'role' | 'obstacle'>[];
  readonly reason: string;
}

/** Derives the cause from the state that the coordinators report. */
export function diagnose(connect: string, { members, reason }: Findings): Diagnosis {
  const reachable = members.filter(({ state }) => state !== 'unreachable');
  if (reachable.length === 0) return unreachable(connect, reason);
  if (reachable.some(({ role }) => role === 'read-only')) {
    const advice =
      'Its disk is full or has failed, or it has no quorum; check its log. It recovers automatically once disk ' +
      'space is available.';
    return {
      cause: 'no_writes',
      message: `The coordinator at ${connect} is read-only and cannot open sessions`,
      advice,
    };
  }
  if (reachable.some(({ state }) => state === 'serving')) {
    const advice =
      'Try again. If the problem persists, check its log for a slow disk or the connection limit (maxClientCnxns).';
    return {
      cause: 'too_busy',
      message: `The coordinator at ${connect} did not open a session in time: ${reason}`,
      advice,
    };
  }
  if (reachable.every(hasStoppedOverData)) {
    return {
      cause: 'no_quorum',
      message: `The coordinator at ${connect} has stopped serving, because its data differs from that of other members`,
      advice: 'List all members in --connect, and check them with "reeve coordinator status".',
    };
  }
  const advice = 'A majority of the coordinators must be running and connected. Check with "reeve coordinator status".';
  return { cause: 'no_quorum', message: `The coordinators at ${connect} have no quorum`, advice };
}

function unreachable(connect: string, reason: string): Diagnosis {
  const message = `Cannot reach a coordinator at ${connect}`;
  return { cause: 'nobody_answers', message, advice: adviceFor(reason) };
}

function adviceFor(reason: string): string {
  if (reason.startsWith('TLS')) return `The server is reachable, but ${reason}.`;
  const [, name] = /\b(?:ENOTFOUND|EAI_AGAIN) (\S+)/.exec(reason) ?? [];
  if (name !== undefined) return `Cannot resolve host name "${name}". Check --connect or REEVE_CONNECT.`;
  if (/closed the connection|ECONNRESET|EPIPE/.test(reason)) {
    // A coordinator at its connection limit also closes the diagnostic connection, so the causes look the same.
    return (
      'The server closed the connection. It may have reached its connection limit (maxClientCnxns per client address, ' +
      'maxCnxns in total); its log would say so. Otherwise check the port, --tls and --tls-cert.'
    );
  }
  if (reason.includes('frame')) {
    return 'The server accepted the connection but did not respond as a coordinator. Check the port, --tls and --tls-cert.';
  }
  return 'Start one with "reeve up", "reeve serve" or "reeve coordinator", or set its address with --connect or REEVE_CONNECT.';
}
