import type { Debugger } from 'node:inspector';

/** The text that V8 runs. After a compiler such as jiti or tsx, no file has it. */
export interface ScriptSource {
  readonly text: string;
  readonly isModule: boolean;
}

type ParsedScript = Debugger.ScriptParsedEventDataType;

/** Copying a text blocks the event loop. */
const SCRIPT_CHARACTERS_MAX = 32 * 1024 * 1024;

/**
 * Reads scripts by the hashes that call sites report, through an inspector session that opens no port and ends before any
 * other code runs. Returns none if Node.js has no inspector, or its permission model denies it.
 */
export function readScripts(hashes: ReadonlySet<string>): ReadonlyMap<string, ScriptSource> {
  const sources = new Map<string, ScriptSource>();
  const session = openSession();
  if (session === undefined) return sources;
  const scripts = new Map<string, ParsedScript>();
  session.on('Debugger.scriptParsed', ({ params }) => {
    if (hashes.has(params.hash) && (params.length ?? 0) <= SCRIPT_CHARACTERS_MAX) scripts.set(params.hash, params);
  });
  try {
    // A session in the same thread answers before `post` returns.
    session.post('Debugger.enable');
    for (const { scriptId, hash, isModule = false } of scripts.values()) {
      session.post('Debugger.getScriptSource', { scriptId }, (error, result) => {
        if (error === null) sources.set(hash, { text: result.scriptSource, isModule });
      });
    }
  } finally {
    session.disconnect();
  }
  return sources;
}

function openSession() {
  try {
    const session = new (process.getBuiltinModule('node:inspector').Session)();
    session.connect();
    return session;
  } catch {
    return undefined;
  }
}
