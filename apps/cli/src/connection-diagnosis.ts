import { askMember, type MemberView, placesOf } from '@reeve/console/ensemble';
import { clientTls } from './input/tls-files.ts';
import type { Settings } from './settings.ts';

/** Why coordinators open no session. */
export interface NoSession {
  readonly cause: 'nobody_answers' | 'no_quorum' | 'no_writes' | 'too_busy';
  readonly message: string;
  /** What to do about it. */
  readonly advice: string;
}

/** Asks the coordinators themselves why they open no session; `reason` is what the last attempt at a connection met. */
export async function whyNoSession({ connect, tls }: Place, reason: string): Promise<NoSession> {
  const secured = clientTls(tls).tls;
  const members = await Promise.all(placesOf(connect).map((place) => askMember(place, secured)));
  return noSession(connect, { members, reason });
}

type Place = Pick<Settings, 'connect' | 'tls'>;

/** What was found out about coordinators that open no session. */
export interface Findings {
  readonly members: readonly Pick<MemberView, 'state' | 'role'>[];
  readonly reason: string;
}

/** Why coordinators open no session, by what they say of themselves. */
export function noSession(connect: string, { members, reason }: Findings): NoSession {
  const there = members.filter(({ state }) => state !== 'unreachable');
  if (there.length === 0) return nobodyAnswers(connect, reason);
  if (there.some(({ role }) => role === 'read-only')) {
    const advice =
      'Its disk is full or has failed, or it has no quorum; its log says which. With space on the disk it goes on by itself.';
    return { cause: 'no_writes', message: `the coordinator at ${connect} takes no writes, and so no sessions`, advice };
  }
  if (there.some(({ state }) => state === 'serving')) {
    const advice = 'Try again; if that does not help, look for many connections or a slow disk in its log.';
    return { cause: 'too_busy', message: `the coordinator at ${connect} opened no session in time: ${reason}`, advice };
  }
  const advice =
    'Most members of an ensemble must run and reach each other; "reeve coordinator status" shows how they are.';
  return { cause: 'no_quorum', message: `the coordinators at ${connect} have no quorum`, advice };
}

function nobodyAnswers(connect: string, reason: string): NoSession {
  const message = `no coordinator answers at ${connect}`;
  return { cause: 'nobody_answers', message, advice: adviceOn(reason) };
}

function adviceOn(reason: string): string {
  if (reason.startsWith('TLS')) return `One is there, but ${reason}.`;
  const [, name] = /\b(?:ENOTFOUND|EAI_AGAIN) (\S+)/.exec(reason) ?? [];
  if (name !== undefined) return `No address is known for the name "${name}": check --connect or REEVE_CONNECT.`;
  if (/closed the connection|ECONNRESET|frame/.test(reason)) {
    return 'Something answers there, but not as a coordinator does: check the port, --tls and --tls-cert.';
  }
  return 'Start one with "reeve up" or "reeve coordinator", or say where it is with --connect or REEVE_CONNECT.';
}
