import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makePrivateDirectory, PRIVATE_FILE } from '@reeve/base/private-files';
import type { SessionKey } from '@reeve/client';
import { AgentError } from './agent-error.ts';
import { readJsonFile } from './json-file.ts';
import { identifyProcess, isAlive, type ProcessIdentity } from './process-identity.ts';

const OWN_ENTRIES = ['agent.json', 'releases', 'workers'];

/** The agent's state file. It also locks the directory, because two agents would restart each other's workers. */
interface AgentState {
  readonly process: ProcessIdentity | undefined;
  readonly session?: SessionKey;
}

/**
 * Claims the data directory for this agent, and makes it private.
 *
 * @returns the session left by a previous agent, if any
 * @throws AgentError `agent_running`
 */
export function claimDirectory(directory: string): SessionKey | undefined {
  makePrivateDirectory(directory, (name) => OWN_ENTRIES.includes(name));
  const before = readJsonFile<AgentState>(statePath(directory));
  if (before?.process !== undefined && before.process.pid !== process.pid && isAlive(before.process)) {
    const { pid } = before.process;
    const message = `Another agent (pid ${pid}) is using ${directory}. Stop it, or use a different --data-dir and --host.`;
    throw new AgentError({ code: 'agent_running', pid, directory }, message);
  }
  // Kept until a new session replaces it, because this start may fail before it has expired the old one.
  recordSession(directory, before?.session);
  return before?.session;
}

/** Records the session, so that the next agent can expire it after a crash. */
export function recordSession(directory: string, session: SessionKey | undefined): void {
  const state: AgentState = { process: identifyProcess(process.pid), ...(session && { session }) };
  writeFileSync(statePath(directory), JSON.stringify(state), PRIVATE_FILE);
}

function statePath(directory: string): string {
  return join(directory, 'agent.json');
}
