import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SessionKey } from '@reeve/client';
import { AgentError } from './agent-error.ts';
import { identityOf, isAlive, type ProcessIdentity } from './process-identity.ts';

/** What an agent writes down of itself: two with one directory would start each other's workers again. */
interface AgentNote {
  readonly process: ProcessIdentity | undefined;
  readonly session?: SessionKey;
}

/**
 * Takes a directory for this agent.
 *
 * @returns the session that a dead agent has left behind, if any
 * @throws AgentError `agent_running`
 */
export function takeDirectory(directory: string): SessionKey | undefined {
  mkdirSync(directory, { recursive: true });
  const before = readNote(directory);
  if (before?.process !== undefined && before.process.pid !== process.pid && isAlive(before.process)) {
    const { pid } = before.process;
    const message = `another agent, process ${pid}, uses ${directory}: stop it, or give this one another --data-dir and --host`;
    throw new AgentError({ code: 'agent_running', pid, directory }, message);
  }
  noteSession(directory, undefined);
  return before?.session;
}

/** Writes down the session, so that the next agent can end it, should this one die. */
export function noteSession(directory: string, session: SessionKey | undefined): void {
  const note: AgentNote = { process: identityOf(process.pid), ...(session && { session }) };
  writeFileSync(fileIn(directory), JSON.stringify(note), { mode: 0o600 });
}

function readNote(directory: string): AgentNote | undefined {
  try {
    return JSON.parse(readFileSync(fileIn(directory), 'utf8')) as AgentNote;
  } catch {
    return undefined;
  }
}

function fileIn(directory: string): string {
  return join(directory, 'agent.json');
}
