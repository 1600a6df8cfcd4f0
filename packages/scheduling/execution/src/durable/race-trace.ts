/*
 * Finds out whether a promise is awaited only by a race that has ended, even through `async` functions and `Promise.all`.
 * JavaScript has no API for the subscribers of a promise. V8 follows them to build an async stack trace, for as long as each
 * promise is pending and has exactly one. So a race adds two frames to that trace, the second only while it is undecided.
 */
import { runInThisContext } from 'node:vm';

/** The file names of these frames start with it. Unlike function names, they survive bundlers and source maps. */
export const RACE_FRAME_PREFIX = 'reeve:race';

const MEMBER_FILE = `${RACE_FRAME_PREFIX}-member`;
const FRAMES_MAX = 100;

type Resolve = (value: never) => unknown;
type AddFrame = (promise: Promise<unknown>) => Promise<void>;

let frames: { readonly member: AddFrame; readonly undecided: AddFrame } | undefined;

function loadFrames(): NonNullable<typeof frames> {
  const compile = (filename: string) =>
    runInThisContext('async (promise) => { await promise; }', { filename }) as AddFrame;
  frames ??= { member: compile(MEMBER_FILE), undecided: compile(`${RACE_FRAME_PREFIX}-undecided`) };
  return frames;
}

/** The place of one race in async stack traces. */
export class RaceTrace {
  #end: () => void = () => {};

  /** @param resolveRace V8 recognises this native function, and continues the trace with the code that awaits the race */
  constructor(resolveRace: (value: unknown) => void) {
    const ended = new Promise<void>((resolve) => {
      this.#end = resolve;
    });
    void loadFrames().undecided(ended).then(resolveRace);
  }

  /** Continues the trace of a member with this race. @param subscription derived from the member */
  addMember(subscription: Promise<unknown>): void {
    void loadFrames().member(subscription.then(createPending)).then(this.#end);
  }

  /** Call it after the race has settled. */
  end(): void {
    this.#end();
  }
}

/** Whether the promise that `resolve` belongs to is awaited only by a race that has ended. Never calls `resolve`. */
export function leadsToEndedRace(resolve: Resolve): Promise<boolean> {
  return testTrace(resolve, (lines) => lines.length <= FRAMES_MAX && lines.at(-1)?.includes(MEMBER_FILE) === true);
}

/** Like `leadsToEndedRace`, but the race may be undecided. */
export function leadsToRace(resolve: Resolve): Promise<boolean> {
  return testTrace(resolve, (lines) => lines.some((line) => line.includes(MEMBER_FILE)));
}

function testTrace(resolve: Resolve, test: (lines: readonly string[]) => boolean): Promise<boolean> {
  return new Promise((report) => {
    const inspect = () => {
      const usual = Error.stackTraceLimit;
      Reflect.set(Error, 'stackTraceLimit', FRAMES_MAX);
      const { stack } = new Error();
      Reflect.set(Error, 'stackTraceLimit', usual);
      report(test(String(stack).trimEnd().split('\n')));
      return createPending();
    };
    void Promise.resolve().then(inspect).then(resolve);
  });
}

/** Creates a new promise each time, because one shared pending promise would keep all its subscribers in memory. */
function createPending(): Promise<never> {
  return new Promise(() => {});
}
