import { createReadStream } from 'node:fs';
import { messageOf } from '@reeve/base';
import { sleep, timeoutSignal } from '@reeve/base/timers';
import { CliError } from '@reeve/command/cli-error';
import { EXIT_CODES } from '@reeve/command/exit-codes';
import type { FleetStore, HostRequest } from '@reeve/task-store/fleets';
import type { PackedRelease } from './pack.ts';

/** The number of hosts to upload to, if that many exist. */
const COPIES = 2;
const REQUEST_MS_MAX = 10_000;
const SEND_MS_MAX = 10 * 60_000;
/** `reeve up` reports that it is ready before its agent has registered. */
const AGENT_WAIT = { tries: 25, pauseMs: 200 };

/** Uploads a release to a few agents, from which the others download it. Skips agents that already have it. */
export async function uploadRelease(
  store: FleetStore,
  release: PackedRelease,
  { tls }: Partial<Pick<HostRequest, 'tls'>>,
): Promise<void> {
  const listAgents = async () => (await store.hosts()).flatMap(({ agent }) => agent ?? []);
  let agents = await listAgents();
  for (let tries = 0; agents.length === 0 && tries < AGENT_WAIT.tries; tries += 1)
    agents = await sleep(AGENT_WAIT.pauseMs).then(listAgents);
  const token = (await store.token()) ?? '';
  if (agents.length === 0) {
    const advice =
      'Run "reeve agent", or "reeve serve" with an agent, on each machine that should run workers. "reeve up" includes an agent.';
    throw new CliError(
      { code: 'refused', exitCode: EXIT_CODES.refused, advice },
      'Cannot upload the release: no agent is running',
    );
  }
  const problems: string[] = [];
  let copies = 0;
  for (const { host, address } of agents) {
    const problem = await send(`${address}/releases/${release.digest}`, { token, tls }, release).catch(messageOf);
    if (problem === undefined) copies += 1;
    else problems.push(`${host}: ${problem}`);
    if (copies >= Math.min(COPIES, agents.length)) return;
  }
  if (copies > 0) return;
  const advice =
    "Check that this machine can reach the agents' addresses and, with TLS, that --tls-ca has issued their certificates.";
  const facts = { code: 'unreachable', exitCode: EXIT_CODES.unreachable, advice } as const;
  throw new CliError(facts, `Failed to upload the release to any agent:\n${problems.join('\n')}`);
}

/** Returns the error text, or undefined once the agent has the release. */
async function send(
  url: string,
  access: Pick<HostRequest, 'token' | 'tls'>,
  { file, bytes }: PackedRelease,
): Promise<string | undefined> {
  const { fetchFromHost } = await import('@reeve/task-store/fleets');
  const there = await fetchFromHost(url, { ...access, method: 'HEAD', signal: timeoutSignal(REQUEST_MS_MAX) });
  await there.arrayBuffer();
  if (there.ok) return undefined;
  const upload = { bytes, chunks: createReadStream(file) };
  const answer = await fetchFromHost(url, { ...access, method: 'PUT', upload, signal: timeoutSignal(SEND_MS_MAX) });
  const text = await answer.text();
  return answer.ok ? undefined : text;
}
