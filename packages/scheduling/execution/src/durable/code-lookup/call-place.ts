/**
 * Tells whether a call comes from a `catch` or `finally` block, by looking up its stack in the code that is running. The order
 * of calls cannot: a handler that collects an error, charges and then throws it makes the same calls as one that cleans up.
 */

import { RACE_FRAME_PREFIX } from '../race-trace.ts';
import {
  listOuterFunctions,
  type Outline,
  outlineFunction,
  outlineScript,
  PARSED_CHARACTERS_MAX,
} from './catch-blocks.ts';
import { readScripts, type ScriptSource } from './script-texts.ts';
import { contains, type Range } from './syntax-tree.ts';

/**
 * `clean-up`: in a `finally` block, or in a `catch` block that throws afterwards. `catch`: in another `catch` block, such as
 * a fallback. `plain`: in neither.
 */
export type CallPlace = 'clean-up' | 'catch' | 'unknown' | 'plain';

/** What surrounds a call outside `catch` and `finally` blocks. */
export interface Surroundings {
  /** Whether it stands in conditional code that leads to a `throw`. */
  readonly isInFailureBranch: boolean;
  /** Whether the handler awaits it without a queue, a race or `Promise.all` in between. */
  readonly isSequential: boolean;
  /** Identifies each loop on its stack. */
  readonly loops: readonly string[];
}

interface Stack {
  /** Those of the application and its libraries. */
  readonly frames: readonly Frame[];
  /** Whether it ends before the handler, as it does in a queue such as p-limit. */
  readonly isCutOff: boolean;
  readonly isTruncated: boolean;
  readonly isSequential: boolean;
}

/** The methods of V8's call sites. Their positions are those of the running code, whatever its source map says. */
interface Frame {
  getFileName(): string | null | undefined;
  getScriptHash(): string;
  getPosition(): number;
  getLineNumber(): number | null;
  getColumnNumber(): number;
  getEnclosingLineNumber(): number;
  getEnclosingColumnNumber(): number;
  isAsync(): boolean;
}

interface Script {
  /** Kept only for a large script, whose functions are parsed one by one. */
  readonly source?: ScriptSource;
  /** Its outermost functions, once a stack that was cut off has needed them. */
  functions?: readonly Range[];
  /** By the position of the function, or under '' for the whole script. */
  readonly outlines: Map<string, Outline | undefined>;
}

/** The first of these that a frame has is the place of the call. */
const PLACES: readonly CallPlace[] = ['clean-up', 'catch', 'unknown'];
const FRAMES_MAX = 40;
/** Those of `captureTrace`, `CallHistory.begin` and the member of the context. */
const OWN_FRAMES = 3;
const SCRIPTS_MAX = 200;
const KEPT_CHARACTERS_MAX = 64 * 1024 * 1024;

const scripts = new Map<string, Script>();
let entry: Frame | undefined;

/** Its frame marks where those of the handler end. @param run calls the handler */
export async function enterHandler(run: () => unknown): Promise<unknown> {
  entry ??= toFrames(captureTrace())[1];
  return await run();
}

/** V8 only records the frames. It builds their objects when `findPlace` asks for them. */
export function captureTrace(): Error {
  const usual = Error.stackTraceLimit;
  Reflect.set(Error, 'stackTraceLimit', FRAMES_MAX);
  const trace = new Error();
  Reflect.set(Error, 'stackTraceLimit', usual);
  return trace;
}

export function findPlace(trace: Error): CallPlace {
  const stack = toStack(trace);
  const { frames, isTruncated } = stack;
  const places = frames.map((frame, depth) =>
    findPlaceOfFrame(frame, findOutline(frame, stack), { isCaller: depth === 0 }),
  );
  return PLACES.find((place) => places.includes(place)) ?? (frames.length === 0 || isTruncated ? 'unknown' : 'plain');
}

export function findSurroundings(trace: Error): Surroundings {
  const stack = toStack(trace);
  const list = (kind: 'failureBranches' | 'loops') =>
    stack.frames.flatMap((frame) =>
      (findOutline(frame, stack)?.[kind] ?? [])
        .filter((range) => contains(range, frame.getPosition()))
        .map(({ start }) => `${frame.getScriptHash()} ${start}`),
    );
  return {
    isInFailureBranch: list('failureBranches').length > 0,
    isSequential: stack.isSequential,
    loops: list('loops'),
  };
}

function toStack(trace: Error): Stack {
  const all = toFrames(trace);
  const end = all.findIndex(isEntry);
  // Until the handler's first `await`, the stack also has the function that `enterHandler` was given.
  const own = all.slice(OWN_FRAMES, end === -1 ? undefined : end - (all[end]?.isAsync() ? 0 : 1));
  const frames = own.filter((frame) => frame.getLineNumber() !== null && !isInternal(frame));
  loadScripts(frames);
  const isCutOff = end === -1;
  const isSequential = !isCutOff && own.every((frame) => !frame.isAsync() || frames.includes(frame));
  return { frames, isCutOff, isTruncated: isCutOff && all.length >= FRAMES_MAX, isSequential };
}

/** Returns none if the application has frozen `Error`. */
function toFrames(trace: Error): readonly Frame[] {
  const usual = Error.prepareStackTrace;
  Reflect.set(Error, 'prepareStackTrace', (_: Error, frames: readonly Frame[]) => frames);
  const frames: unknown = trace.stack;
  Reflect.set(Error, 'prepareStackTrace', usual);
  return Array.isArray(frames) && typeof frames[0]?.getScriptHash === 'function' ? frames : [];
}

/** Whether it belongs to Node.js, or is one that Reeve adds to a race. */
function isInternal(frame: Frame): boolean {
  const file = frame.getFileName() ?? '';
  return file.startsWith('node:') || file.startsWith(RACE_FRAME_PREFIX);
}

function isEntry(frame: Frame): boolean {
  return (
    frame.getEnclosingLineNumber() === entry?.getEnclosingLineNumber() &&
    frame.getEnclosingColumnNumber() === entry.getEnclosingColumnNumber() &&
    frame.getScriptHash() === entry.getScriptHash()
  );
}

function findPlaceOfFrame(
  frame: Frame,
  outline: Outline | undefined,
  { isCaller }: { readonly isCaller: boolean },
): CallPlace {
  if (outline === undefined) return 'unknown';
  const at = frame.getPosition();
  const blocks = outline.blocks.filter((block) => contains(block, at));
  // The `finally` block of a queue starts the next job without waiting for it. That job is no clean-up.
  const waiting = blocks.filter(({ awaitsUntil }) => isCaller || at < awaitsUntil);
  if (waiting.length > 0) return waiting.some(({ throwsUntil }) => at < throwsUntil) ? 'clean-up' : 'catch';
  const isAmbiguous = frame.isAsync() && outline.ambiguousAwaits.some((range) => contains(range, at));
  return blocks.length > 0 || isAmbiguous ? 'unknown' : 'plain';
}

function findOutline(frame: Frame, { isCutOff }: Stack): Outline | undefined {
  const script = scripts.get(frame.getScriptHash()) as Script;
  const { source, outlines } = script;
  if (source === undefined) return outlines.get('');
  const outline = (key: string, findStart: () => number) => {
    if (!outlines.has(key)) outlines.set(key, outlineFunction(source.text, findStart()));
    return outlines.get(key);
  };
  const key = `${frame.getEnclosingLineNumber()}:${frame.getEnclosingColumnNumber()}`;
  if (!isCutOff) return outline(key, () => findFunctionStart(source.text, frame));
  // The stack lacks the function that has queued this callback. Only the code around it shows whether it stands in a block.
  script.functions ??= listOuterFunctions(source);
  const at = frame.getPosition();
  const outer = script.functions.find((range) => contains(range, at));
  return outer && outline(String(outer.start), () => outer.start);
}

/** V8 reports only the line and column of a function, so this counts lines back from the call. */
function findFunctionStart(text: string, frame: Frame): number {
  let lineStart = frame.getPosition() - frame.getColumnNumber() + 1;
  for (let line = frame.getLineNumber() ?? 0; line > frame.getEnclosingLineNumber(); line -= 1)
    lineStart = text.lastIndexOf('\n', lineStart - 2) + 1;
  return lineStart + frame.getEnclosingColumnNumber() - 1;
}

/** Reads each script once, also if that fails. */
function loadScripts(frames: readonly Frame[]): void {
  if (frames.every((frame) => scripts.has(frame.getScriptHash()))) return;
  const kept = [...scripts.values()].reduce((sum, { source }) => sum + (source?.text.length ?? 0), 0);
  if (scripts.size >= SCRIPTS_MAX || kept > KEPT_CHARACTERS_MAX) scripts.clear();
  const files = frames.map((frame) => [frame.getScriptHash(), frame.getFileName() ?? ''] as const);
  const missing = new Map(files.filter(([hash]) => !scripts.has(hash)));
  const sources = readScripts(missing);
  for (const hash of missing.keys()) scripts.set(hash, toScript(sources.get(hash)));
}

function toScript(source: ScriptSource | undefined): Script {
  if (source !== undefined && source.text.length > PARSED_CHARACTERS_MAX) return { source, outlines: new Map() };
  return { outlines: new Map([['', source && outlineScript(source)]]) };
}
