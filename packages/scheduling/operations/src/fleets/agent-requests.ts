import { createReadStream } from 'node:fs';
import { messageOf } from '@reeve/base';
import { sleep, timeoutSignal } from '@reeve/base/timers';
import { ReeveError } from '@reeve/sdk-core/reeve-error';
import { fetchFromHost, type HostRequest } from '@reeve/task-store/fleets';
import type { Fleets } from './fleets.ts';

/** The number of hosts to upload to, if that many exist. */
const COPIES = 2;
const REQUEST_MS_MAX = 10_000;
const SEND_MS_MAX = 10 * 60_000;
/** `reeve up` reports that it is ready before its agent has registered. */
const AGENT_WAIT = { tries: 25, pauseMs: 200 };

type AgentAccess = Pick<HostRequest, 'token' | 'tls'>;

type UploadOptions = Partial<Pick<AgentAccess, 'tls'>> & { readonly signal: AbortSignal };

interface ReleaseArchive {
  readonly digest: string;
  readonly file: string;
  readonly bytes: number;
}

/** Uploads a release to a few agents, from which the others download it. Skips agents that already have it. */
export async function uploadRelease(
  fleets: Fleets,
  release: ReleaseArchive,
  { tls, signal }: UploadOptions,
): Promise<void> {
  const listAgents = async () => (await fleets.readHostReports()).flatMap(({ agent }) => agent ?? []);
  let agents = await listAgents();
  for (let tries = 0; agents.length === 0 && tries < AGENT_WAIT.tries; tries += 1)
    agents = await sleep(AGENT_WAIT.pauseMs, { signal }).then(listAgents);
  if (agents.length === 0) {
    const advice =
      'Run "reeve agent", or "reeve serve" with an agent, on each machine that should run workers. "reeve up" includes an agent.';
    throw new ReeveError({ code: 'refused', advice }, 'Cannot upload the release: no agent is running');
  }
  const token = await fleets.ensureToken();
  const problems: string[] = [];
  let copies = 0;
  for (const { host, address } of agents) {
    const problem = await send(`${address}/releases/${release.digest}`, { token, tls, signal }, release).catch(
      messageOf,
    );
    signal.throwIfAborted();
    if (problem === undefined) copies += 1;
    else problems.push(`${host}: ${problem}`);
    if (copies === COPIES) return;
  }
  if (copies > 0) return;
  const advice =
    "Check that this machine can reach the agents' addresses and, with TLS, that --tls-ca has issued their certificates.";
  const message = `Failed to upload the release to any agent:\n${problems.join('\n')}`;
  throw new ReeveError({ code: 'unreachable', advice }, message);
}

/** Returns the error text, or undefined once the agent has the release. */
async function send(
  url: string,
  access: AgentAccess & UploadOptions,
  { file, bytes }: ReleaseArchive,
): Promise<string | undefined> {
  const within = (ms: number) => AbortSignal.any([access.signal, timeoutSignal(ms)]);
  const there = await fetchFromHost(url, { ...access, method: 'HEAD', signal: within(REQUEST_MS_MAX) });
  await there.arrayBuffer();
  if (there.ok) return undefined;
  const upload = { bytes, chunks: createReadStream(file) };
  const answer = await fetchFromHost(url, { ...access, method: 'PUT', upload, signal: within(SEND_MS_MAX) });
  const text = await answer.text();
  return answer.ok ? undefined : text;
}

interface LogQuery {
  /** The address of the worker's agent. */
  readonly address: string;
  readonly worker: string;
  /** The byte offset to continue from. Without it, the agent returns the last `lines`. */
  readonly from: number | undefined;
  readonly lines: number;
}

/** Returns whole lines of a fleet worker's log and the offset after them, or undefined if the agent has no such log. */
export async function readWorkerLog({ address, worker, from, lines }: LogQuery, access: AgentAccess) {
  const url = `${address}/logs/${encodeURIComponent(worker)}?${from === undefined ? `lines=${lines}` : `from=${from}`}`;
  const answer = await fetchFromHost(url, { ...access, signal: timeoutSignal(REQUEST_MS_MAX) });
  const bytes = Buffer.from(await answer.arrayBuffer());
  if (!answer.ok) return undefined;
  // A partial last line is returned once it is complete.
  const whole = bytes.lastIndexOf('\n') + 1;
  return {
    lines: bytes.toString('utf8', 0, whole).split('\n').slice(0, -1),
    next: Number(answer.headers.get('x-log-bytes') ?? 0) - (bytes.length - whole),
  };
}
