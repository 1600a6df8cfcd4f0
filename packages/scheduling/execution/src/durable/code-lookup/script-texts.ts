/** Finds the text that V8 runs. After a compiler such as jiti or tsx, no file has it. */
import { hash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import type { Debugger } from 'node:inspector';

type ParsedScript = Debugger.ScriptParsedEventDataType;

/** The limit for one file, and for all texts of one inspection. Copying a text blocks the event loop. */
const CHARACTERS_MAX = 32 * 1024 * 1024;
/** A script that is loaded later gets another inspection only until they have blocked the event loop for this long. */
const INSPECTIONS_MS_MAX = 1_000;
/** It is global, so that a test runner can fill it from outside the modules that it loads. */
const COMPILED = Symbol.for('reeve.compiledScripts');

/** By hash. */
let inspected: ReadonlyMap<string, string> = new Map();
let inspectionsMs = 0;

/** Call it with the output of a compiler, to spare the inspector. */
export function rememberScript(file: string, text: string): void {
  getCompiled().set(file, text);
}

/** @param sha256 the hash that the script's call sites report */
export function readScript(sha256: string, file: string): string | undefined {
  if (inspected.has(sha256)) return inspected.get(sha256);
  const text = getCompiled().get(file) ?? readFile(file);
  if (text !== undefined && hash('sha256', text) === sha256) return text;
  if (inspectionsMs >= INSPECTIONS_MS_MAX) return undefined;
  const startedMs = performance.now();
  inspected = inspectScripts(sha256) ?? inspected;
  inspectionsMs += performance.now() - startedMs;
  return inspected.get(sha256);
}

function getCompiled(): Map<string, string> {
  const global = globalThis as { [COMPILED]?: Map<string, string> };
  global[COMPILED] ??= new Map();
  return global[COMPILED];
}

function readFile(name: string): string | undefined {
  try {
    return (findFileSize(name) ?? CHARACTERS_MAX) < CHARACTERS_MAX ? readFileSync(toPath(name), 'utf8') : undefined;
  } catch {
    return undefined;
  }
}

function findFileSize(name: string): number | undefined {
  try {
    const stats = statSync(toPath(name), { throwIfNoEntry: false });
    return stats?.isFile() ? stats.size : undefined;
  } catch {
    return undefined;
  }
}

/** Node.js names a module by its URL. */
function toPath(name: string): URL | string {
  return name.startsWith('file:') ? new URL(name) : name;
}

/**
 * Reads the wanted script, and all others that differ from their files, because each session first lists the whole process.
 * The session opens no port, and ends before any other code runs. Returns undefined if the inspector is missing or denied.
 */
function inspectScripts(wanted: string): ReadonlyMap<string, string> | undefined {
  const session = openSession();
  if (session === undefined) return undefined;
  const texts = new Map<string, string>();
  const scripts: ParsedScript[] = [];
  session.on('Debugger.scriptParsed', ({ params }) => {
    const { hash: sha256, url, length } = params;
    if (sha256 === wanted || (!/^(node|wasm):/.test(url) && length !== findFileSize(url))) scripts.push(params);
  });
  try {
    // A session in the same thread answers before `post` returns.
    session.post('Debugger.enable');
    let room = CHARACTERS_MAX;
    // After the wanted script, read the newest first: the application is loaded after its libraries, and matters more.
    const ordered = [...scripts.filter((script) => script.hash === wanted), ...scripts.reverse()];
    for (const { scriptId, hash: sha256, length = 0 } of ordered) {
      if (length > room || texts.has(sha256)) continue;
      room -= length;
      session.post('Debugger.getScriptSource', { scriptId }, (error, result) => {
        if (error === null) texts.set(sha256, result.scriptSource);
      });
    }
  } finally {
    session.disconnect();
  }
  return texts;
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
