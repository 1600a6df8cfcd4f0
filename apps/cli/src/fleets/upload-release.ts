import { createReadStream } from 'node:fs';
import { Readable } from 'node:stream';
import { messageOf } from '@reeve/base';
import { timeoutSignal } from '@reeve/base/timers';
import type { FleetStore } from '@reeve/fleets';
import { CliError } from '../cli-error.ts';
import { EXIT_CODES } from '../exit-codes.ts';
import type { PackedRelease } from './pack.ts';

/** A release is safe when so many hosts have it, where there are so many. */
const COPIES = 2;
const ASK_MS_MAX = 10_000;
const SEND_MS_MAX = 10 * 60_000;

/** Gives a release to hosts, from which all others have it. Those that have it already are not sent anything. */
export async function shipRelease(store: FleetStore, release: PackedRelease): Promise<void> {
  const token = (await store.token()) ?? '';
  const agents = (await store.hosts()).flatMap(({ agent }) => agent ?? []);
  if (agents.length === 0) {
    const advice = 'Start one on each machine that is to run workers: reeve agent. `reeve up` contains one.';
    throw new CliError(
      { code: 'refused', exitCode: EXIT_CODES.refused, advice },
      'no agent is there to take the release',
    );
  }
  const problems: string[] = [];
  let copies = 0;
  for (const { host, address } of agents) {
    const problem = await send(`${address}/releases/${release.digest}`, token, release).catch(messageOf);
    if (problem === undefined) copies += 1;
    else problems.push(`${host}: ${problem}`);
    if (copies >= Math.min(COPIES, agents.length)) return;
  }
  if (copies > 0) return;
  const advice = 'Agents serve releases over HTTP: see whether their addresses can be reached from here.';
  const facts = { code: 'unreachable', exitCode: EXIT_CODES.unreachable, advice } as const;
  throw new CliError(facts, `no agent has taken the release\n${problems.join('\n')}`);
}

/** What went wrong; undefined when the agent has the release. */
async function send(url: string, token: string, { file, bytes }: PackedRelease): Promise<string | undefined> {
  const headers = { authorization: `Bearer ${token}` };
  const there = await fetch(url, { method: 'HEAD', headers, signal: timeoutSignal(ASK_MS_MAX) });
  if (there.ok) return undefined;
  const answer = await fetch(url, {
    method: 'PUT',
    headers: { ...headers, 'content-length': String(bytes) },
    body: Readable.toWeb(createReadStream(file)),
    duplex: 'half',
    signal: timeoutSignal(SEND_MS_MAX),
  } as unknown as RequestInit);
  const text = await answer.text();
  return answer.ok ? undefined : text;
}
