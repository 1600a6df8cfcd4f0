import { hash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import type { Debugger } from 'node:inspector';

/** The text that V8 runs. After a compiler such as jiti or tsx, no file has it. */
export interface ScriptSource {
  readonly text: string;
  readonly isModule: boolean;
}

type ParsedScript = Debugger.ScriptParsedEventDataType;

/** Copying a text blocks the event loop. */
const SCRIPT_CHARACTERS_MAX = 32 * 1024 * 1024;

/** @param files the file name of each script, by the hash that its call sites report */
export function readScripts(files: ReadonlyMap<string, string>): ReadonlyMap<string, ScriptSource> {
  const sources = new Map<string, ScriptSource>();
  const missing = new Set<string>();
  for (const [sha256, file] of files) {
    const source = readFile(file);
    if (source !== undefined && hash('sha256', source.text) === sha256) sources.set(sha256, source);
    else missing.add(sha256);
  }
  return missing.size === 0 ? sources : new Map([...sources, ...inspectScripts(missing)]);
}

/** Spares the inspector, which first lists all scripts of the process. Node.js names a module by its URL. */
function readFile(name: string): ScriptSource | undefined {
  try {
    const isModule = name.startsWith('file:');
    const file = isModule ? new URL(name) : name;
    const stats = statSync(file);
    if (!stats.isFile() || stats.size > SCRIPT_CHARACTERS_MAX) return undefined;
    return { text: readFileSync(file, 'utf8'), isModule };
  } catch {
    return undefined;
  }
}

/**
 * Reads scripts through an inspector session that opens no port and ends before any other code runs.
 * Returns none if Node.js has no inspector, or its permission model denies it.
 */
function inspectScripts(hashes: ReadonlySet<string>): ReadonlyMap<string, ScriptSource> {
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
    for (const { scriptId, hash: sha256, isModule = false } of scripts.values()) {
      session.post('Debugger.getScriptSource', { scriptId }, (error, result) => {
        if (error === null) sources.set(sha256, { text: result.scriptSource, isModule });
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
