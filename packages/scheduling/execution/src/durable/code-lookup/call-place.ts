/**
 * Tells whether a call comes from a `catch` or `finally` block, by looking up its stack in the code that is running. The order
 * of calls cannot: a handler that collects an error, charges and then throws it makes the same calls as one that cleans up.
 */

import { RACE_FRAME_PREFIX } from '../race-trace.ts';
import { type Outline, outlineFunction, outlineScript, PARSED_CHARACTERS_MAX } from './catch-blocks.ts';
import { type CallPlace, type CallSite, findReportedSite, type Route } from './reported-site.ts';
import { readScript } from './script-texts.ts';
import { contains, type Range } from './syntax-tree.ts';

/** What surrounds a call outside `catch` and `finally` blocks. */
export interface Surroundings {
  /** Whether it stands in conditional code that leads to a `throw`. */
  readonly isInFailureBranch: boolean;
  /** Whether the handler awaits it without a queue, a race or `Promise.all` in between. */
  readonly isSequential: boolean;
  /** Identifies each loop on its stack. */
  readonly loops: readonly string[];
}

export type Trace = Error | CallSite;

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
  readonly text?: string;
  /** By the position of the function, or under '' for the whole script. */
  readonly outlines: Map<string, Outline | undefined>;
}

/** In order of precedence: a call gets the first of these places that any of its frames has. */
const PLACES: readonly CallPlace[] = ['clean-up', 'catch', 'unknown'];
const FRAMES_MAX = 40;
/** The frames of `captureTrace`, `CallHistory.begin` and the context method, which top every trace. */
const OWN_FRAMES = 3;
const SCRIPTS_MAX = 200;
/** With this, any later call may be the alternative to a failed one. */
const UNKNOWN_ROUTE: Route = { branches: ['unknown'], search: 'unknown' };

const scripts = new Map<string, Script>();
/** The hashes of the scripts that have started a worker. A bundle has many frames, and is read and hashed for only one. */
const preloaded = new Set<string>();
const routes = new WeakMap<Trace, Route>();
let entry: Frame | undefined;

/** Calls the handler. This function's frame marks where the handler's frames end in a stack trace. */
export async function enterHandler(run: () => unknown): Promise<unknown> {
  entry ??= toFrames(captureTrace())[1];
  return await run();
}

/** V8 only records the frames. It builds their objects when `findPlace` asks for them. */
export function captureTrace(): Trace {
  const reported = findReportedSite();
  if (reported !== undefined) return reported;
  const usual = Error.stackTraceLimit;
  Reflect.set(Error, 'stackTraceLimit', FRAMES_MAX);
  const trace = new Error();
  Reflect.set(Error, 'stackTraceLimit', usual);
  return trace;
}

/**
 * Reads the caller's scripts ahead of time. If a compiler has changed them, this runs the slow inspector session once,
 * before any step needs it.
 */
export function preloadScripts(): void {
  for (const frame of toFrames(captureTrace()).filter(isInScript)) {
    const sha256 = frame.getScriptHash();
    if (!preloaded.has(sha256)) readScript(sha256, frame.getFileName() ?? '');
    if (preloaded.size < SCRIPTS_MAX) preloaded.add(sha256);
  }
}

export function findPlace(trace: Trace): CallPlace {
  if ('place' in trace) return trace.place;
  const { frames, isCutOff, isTruncated } = toStack(trace);
  const places = frames.map((frame, depth) => findPlaceOfFrame(frame, { isCaller: depth === 0 }));
  // The place is unknown if the stack is truncated, or if a queue made the call from a large script: only the code
  // around the queued callback could show a `catch` block, and a large script is parsed one function at a time.
  const isPartial = isTruncated || (isCutOff && frames.some((frame) => loadScript(frame).text !== undefined));
  return PLACES.find((place) => places.includes(place)) ?? (frames.length === 0 || isPartial ? 'unknown' : 'plain');
}

export function findSurroundings(trace: Trace): Surroundings {
  if ('place' in trace) return { isInFailureBranch: false, isSequential: true, loops: [], ...trace };
  const stack = toStack(trace);
  const list = (kind: 'failureBranches' | 'loops') =>
    stack.frames.flatMap((frame) =>
      (findOutline(frame)?.[kind] ?? [])
        .filter((range) => contains(range, frame.getPosition()))
        .map(({ start }) => `${frame.getScriptHash()} ${start}`),
    );
  return {
    isInFailureBranch: list('failureBranches').length > 0,
    isSequential: stack.isSequential,
    loops: list('loops'),
  };
}

/**
 * Whether a parallel branch with further code has made the call. Before its first `await`, a branch has the stack of an
 * ordinary function, so it counts only if a `catch` or `finally` block follows in that function.
 */
export function isInParallelBranch(trace: Trace): boolean {
  if ('place' in trace) return false;
  const { frames, isSequential } = toStack(trace);
  return frames.length > 0 && (!isSequential || frames.slice(0, -1).some(precedesBlock));
}

function precedesBlock(frame: Frame): boolean {
  const { functions = [], blocks = [] } = findOutline(frame) ?? {};
  const at = frame.getPosition();
  const own = functions.findLast((range) => contains(range, at));
  return !frame.isAsync() && own !== undefined && blocks.some(({ start }) => start > at && contains(own, start));
}

export function findRoute(trace: Trace): Route {
  if ('place' in trace) return trace.route ?? { ...UNKNOWN_ROUTE, isUnwinding: trace.place === 'clean-up' };
  const route = routes.get(trace) ?? toRoute(toStack(trace));
  routes.set(trace, route);
  return route;
}

function toRoute({ frames: all, isSequential, isCutOff }: Stack): Route {
  // A queue starts its first job in another branch than the later ones.
  const frames = all.filter((frame, depth) => isSequential || depth === 0 || !isInLibrary(frame));
  if (frames.length === 0) return UNKNOWN_ROUTE;
  const branches = new Set<string>();
  let loop: Pick<Route, 'search' | 'batch'> = {};
  const fixed: string[] = [];
  let isRepeated = false;
  let isUnwinding = false;
  for (const [depth, frame] of [...frames.entries()].reverse()) {
    const at = frame.getPosition();
    const surrounds = (range: Range) => contains(range, at);
    // Without an outline, only a call from the same position is known to share the branch.
    const outline = findOutline(frame) ?? {
      branches: [{ start: at, end: at + 1, isFixed: false }],
      unwinding: [],
      turns: [],
      repetitions: [],
      functions: [],
    };
    const functionStart = outline.functions.findLast(surrounds)?.start ?? -1;
    const turn = outline.turns.findLast(surrounds);
    for (const { start, end, isFixed } of outline.branches.filter(surrounds)) {
      let branch = `${frame.getScriptHash()} ${start}-${end}`;
      // A recursive function decides anew at each level. The code around its definition does not.
      const isOwn = start > functionStart;
      while (isOwn && branches.has(branch)) branch += '+';
      const isInnermostLoop = turn?.start === start && (isOwn || (!isSequential && !branches.has(branch)));
      branches.add(branch);
      if (isFixed) fixed.push(branch);
      if (!isInnermostLoop) continue;
      const batch = { loop: branch, call: toSite(frames.slice(0, depth + 1)) };
      loop = at < turn.decidesUntil ? { search: branch } : { ...(isSequential && { batch }) };
    }
    isRepeated ||= outline.repetitions.some(surrounds);
    isUnwinding ||= outline.unwinding.some(surrounds);
  }
  const isHidden = isCutOff && !isRepeated && all.some((frame) => !frame.isAsync() && !frames.includes(frame));
  return { branches: [...branches], fixed, isUnwinding, isHidden, ...loop };
}

/**
 * Identifies the application's code through which a queue has made the call. Returns undefined if the handler awaits the call
 * itself. The frames of libraries are left out, because a queue starts its first job in another way than the later ones.
 */
export function findQueuedSite(trace: Trace): string | undefined {
  if ('place' in trace) return undefined;
  const { frames, isCutOff } = toStack(trace);
  const own = frames.filter((frame) => !isInLibrary(frame));
  return isCutOff && own.length > 0 ? toSite(own) : undefined;
}

function toSite(frames: readonly Frame[]): string {
  return frames.map((frame) => `${frame.getScriptHash()} ${frame.getPosition()}`).join();
}

function isInLibrary(frame: Frame): boolean {
  return frame.getFileName()?.includes('node_modules') === true;
}

function toStack(trace: Error): Stack {
  const all = toFrames(trace);
  const end = all.findIndex(isEntry);
  // Until the handler's first `await`, the stack also has the function that `enterHandler` was given.
  const own = all.slice(OWN_FRAMES, end === -1 ? undefined : end - (all[end]?.isAsync() ? 0 : 1));
  const frames = own.filter(isInScript);
  const isCutOff = end === -1;
  const isSequential = !isCutOff && own.every((frame) => !frame.isAsync() || frames.includes(frame));
  return { frames, isCutOff, isTruncated: isCutOff && all.length >= FRAMES_MAX, isSequential };
}

/** Returns none if the application has frozen `Error`. */
function toFrames(trace: Trace): readonly Frame[] {
  if ('place' in trace) return [];
  const usual = Error.prepareStackTrace;
  Reflect.set(Error, 'prepareStackTrace', (_: Error, frames: readonly Frame[]) => frames);
  const frames: unknown = trace.stack;
  Reflect.set(Error, 'prepareStackTrace', usual);
  return Array.isArray(frames) && typeof frames[0]?.getScriptHash === 'function' ? frames : [];
}

/** False for a built-in function, a frame of Node.js, and one that Reeve adds to a race. */
function isInScript(frame: Frame): boolean {
  const file = frame.getFileName() ?? '';
  return frame.getLineNumber() !== null && !file.startsWith('node:') && !file.startsWith(RACE_FRAME_PREFIX);
}

function isEntry(frame: Frame): boolean {
  return (
    frame.getEnclosingLineNumber() === entry?.getEnclosingLineNumber() &&
    frame.getEnclosingColumnNumber() === entry.getEnclosingColumnNumber() &&
    frame.getScriptHash() === entry.getScriptHash()
  );
}

function findPlaceOfFrame(frame: Frame, { isCaller }: { readonly isCaller: boolean }): CallPlace {
  const outline = findOutline(frame);
  if (outline === undefined) return 'unknown';
  const at = frame.getPosition();
  const blocks = outline.blocks.filter((block) => contains(block, at));
  // The `finally` block of a queue starts the next job without waiting for it. That job is no clean-up.
  const waiting = blocks.filter(({ awaitsUntil }) => isCaller || at < awaitsUntil);
  if (waiting.length > 0) return waiting.some(({ throwsUntil }) => at < throwsUntil) ? 'clean-up' : 'catch';
  const isAmbiguous = frame.isAsync() && outline.ambiguousAwaits.some((range) => contains(range, at));
  return blocks.length > 0 || isAmbiguous ? 'unknown' : 'plain';
}

function findOutline(frame: Frame): Outline | undefined {
  const { text, outlines } = loadScript(frame);
  if (text === undefined) return outlines.get('');
  const key = `${frame.getEnclosingLineNumber()}:${frame.getEnclosingColumnNumber()}`;
  if (!outlines.has(key)) outlines.set(key, outlineFunction(text, findFunctionStart(text, frame)));
  return outlines.get(key);
}

/** V8 reports only the line and column of a function, so this counts lines back from the call. */
function findFunctionStart(text: string, frame: Frame): number {
  let lineStart = frame.getPosition() - frame.getColumnNumber() + 1;
  for (let line = frame.getLineNumber() ?? 0; line > frame.getEnclosingLineNumber(); line -= 1)
    lineStart = text.lastIndexOf('\n', lineStart - 2) + 1;
  return lineStart + frame.getEnclosingColumnNumber() - 1;
}

/** Reads each script once, also if that fails. */
function loadScript(frame: Frame): Script {
  const sha256 = frame.getScriptHash();
  const script = scripts.get(sha256) ?? toScript(readScript(sha256, frame.getFileName() ?? ''));
  if (scripts.size > SCRIPTS_MAX) scripts.clear();
  scripts.set(sha256, script);
  return script;
}

function toScript(text: string | undefined): Script {
  if (text === undefined) return { outlines: new Map() };
  return text.length > PARSED_CHARACTERS_MAX
    ? { text, outlines: new Map() }
    : { outlines: new Map([['', outlineScript(text)]]) };
}
