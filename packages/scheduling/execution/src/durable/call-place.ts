/**
 * Tells from a stack trace and its source files whether a call is part of a `catch` or `finally` block. The order of calls
 * cannot: a handler that collects an error, charges and then throws it makes the same calls as one that cleans up.
 */
import { readFileSync, statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { type Frame, parseCallSite } from './call-site.ts';
import { type CatchBlock, type CatchBlocks, findCatchBlocks } from './catch-blocks.ts';

/** `plain`: in no such block. `unknown`: the source cannot be read, or the trace may lack a caller. */
export type CallPlace = CatchBlock['kind'] | 'plain' | 'unknown';

/** The stack trace of a step or submit. */
export interface Trace {
  readonly error: Error;
  readonly framesMax: number;
}

export interface Source extends CatchBlocks {
  readonly lineStarts: readonly number[];
  /** The lines that may call a step or submit. Code that was compiled without a source map reports other ones. */
  readonly callLines: ReadonlySet<number>;
}

const SOURCE_BYTES_MAX = 16 * 1024 * 1024;
const SOURCES_MAX = 200;
/** Those of `captureTrace`, `CallHistory.begin` and the member of the context. */
const OWN_FRAMES = 3;

const sources = new Map<string, Source | undefined>();
let entryTrace: Trace | undefined;

/** Marks where a handler's own frames end. Its name would not do, because source maps change names. @param run calls the handler */
export function enterHandler(run: () => unknown): unknown {
  entryTrace ??= captureTrace(2);
  return run();
}

/** The stack is formatted only if `findPlace` needs it. */
export function captureTrace(framesMax: number): Trace {
  const usual = Error.stackTraceLimit;
  Reflect.set(Error, 'stackTraceLimit', framesMax);
  const trace = { error: new Error(), framesMax: Error.stackTraceLimit };
  Reflect.set(Error, 'stackTraceLimit', usual);
  return trace;
}

export function findPlace({ error: { stack }, framesMax }: Trace): CallPlace {
  const all = parseCallSite(stack).slice(OWN_FRAMES);
  const [, marker] = parseCallSite(entryTrace?.error.stack);
  const entry = all.findIndex(({ file, line }) => file === marker?.file && line === marker.line + 1);
  const frames = entry === -1 ? all : all.slice(0, entry - 1);
  const [caller] = frames;
  if (caller === undefined || loadSource(caller.file)?.callLines.has(caller.line) !== true) return 'unknown';
  const places = frames.map((frame) => findPlaceOfFrame(frame, { isOnlyFrame: frames.length === 1 }));
  const isComplete = entry !== -1 || String(stack).split('\n').length <= framesMax;
  const found = (['block', 'callback', 'unknown'] as const).find((place) => places.includes(place));
  return found ?? (isComplete ? 'plain' : 'unknown');
}

function findPlaceOfFrame(frame: Frame, { isOnlyFrame }: { readonly isOnlyFrame: boolean }): CallPlace {
  const source = loadSource(frame.file);
  const lineStart = source?.lineStarts[frame.line - 1];
  if (source === undefined || lineStart === undefined) return 'unknown';
  const at = lineStart + frame.column - 1;
  const candidates = source.blocks.filter(({ statement, end }) => statement <= at && at < end);
  const enclosing = candidates.find(({ start }) => start <= at);
  if (enclosing !== undefined) return enclosing.kind;
  if (source.namedCallbacks.some(({ start, end }) => start <= at && at < end)) return 'unknown';
  // In `await book().catch(() => cleanUp())`, the second step of `cleanUp` has no frame of the callback.
  const mayAwaitCallback = frame.isAsync && candidates.some(({ kind }) => kind === 'callback');
  return mayAwaitCallback || (source.hidesCleanUp && !isOnlyFrame) ? 'unknown' : 'plain';
}

/** Reads each file once. A simulation calls it in advance, because its processes may do no I/O. */
export function loadSource(file: string): Source | undefined {
  if (sources.has(file)) return sources.get(file);
  if (sources.size >= SOURCES_MAX) sources.clear();
  const text = readText(file);
  const found = text === undefined ? undefined : findCatchBlocks(text);
  sources.set(file, found && { ...found, ...indexLines(text as string) });
  return sources.get(file);
}

function indexLines(text: string): Pick<Source, 'lineStarts' | 'callLines'> {
  const lineStarts: number[] = [];
  const callLines = new Set<number>();
  let start = 0;
  for (const line of text.split('\n')) {
    lineStarts.push(start);
    start += line.length + 1;
    if (/step|submit/i.test(line)) callLines.add(lineStarts.length);
  }
  return { lineStarts, callLines };
}

function readText(file: string): string | undefined {
  try {
    const path = file.startsWith('file:') ? fileURLToPath(file) : file;
    const stats = statSync(path);
    return stats.isFile() && stats.size <= SOURCE_BYTES_MAX ? readFileSync(path, 'utf8') : undefined;
  } catch {
    // Evaluated code has no file, and a source map may name one that is not deployed.
    return undefined;
  }
}
