import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { setInterval } from '@reeve/base/timers';

/** How often it is looked for changes, milliseconds; a change is told when the next look finds no other. */
const LOOK_MS = 250;

/** More files than this are not looked after. */
const FILES_MAX = 2_000;

/** What a file names by a relative path: `from './a.js'`, `import('./a')`, `require('../a')`. */
const RELATIVE = /\b(?:from|import|require)\s*\(?\s*(['"])(\.{1,2}\/[^'"\n]+)\1/g;
const ENDINGS = ['', '.js', '.ts', '.mjs', '.cjs', '.mts', '.cts', '.json', '/index.js', '/index.ts'];

/** The files of handlers, those that they import by relative paths among them, and how often they have changed. */
export class HandlerFiles {
  readonly #modules: readonly string[];
  #states: ReadonlyMap<string, string>;
  #version = 1;
  #timer: NodeJS.Timeout | undefined;

  constructor(modules: readonly string[]) {
    this.#modules = modules;
    this.#states = statesOf(modules);
  }

  /** The version that a runner loads which starts now: a number that grows with each change. */
  version(): number {
    if ([...this.#states].some(([file, state]) => stateOf(file) !== state)) {
      this.#states = statesOf(this.#modules);
      this.#version += 1;
    }
    return this.#version;
  }

  /** Calls `onChange` when files have changed, and are at rest. */
  watch(onChange: () => void): void {
    let [seen, told] = [this.#version, this.#version];
    this.#timer = setInterval(() => {
      const version = this.version();
      const isAtRest = version === seen;
      seen = version;
      if (!isAtRest || version === told) return;
      told = version;
      onChange();
    }, LOOK_MS);
  }

  unwatch(): void {
    clearInterval(this.#timer);
  }
}

function statesOf(modules: readonly string[]): ReadonlyMap<string, string> {
  const states = new Map<string, string>();
  const waiting = [...modules];
  for (let file = waiting.pop(); file !== undefined && states.size < FILES_MAX; file = waiting.pop()) {
    if (states.has(file)) continue;
    // Before it is read: what is written meanwhile is a change.
    states.set(file, stateOf(file));
    waiting.push(...importedBy(file));
  }
  return states;
}

function stateOf(file: string): string {
  const found = statSync(file, { throwIfNoEntry: false });
  return found === undefined ? 'missing' : `${found.ino} ${found.size} ${found.mtimeMs}`;
}

function importedBy(file: string): readonly string[] {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch {
    return [];
  }
  return [...text.matchAll(RELATIVE)].flatMap(([, , path = '']) => placeOf(resolve(dirname(file), path)) ?? []);
}

/** The file that a path without, or with another, ending stands for: TypeScript is imported by the name of its JavaScript. */
function placeOf(path: string): string | undefined {
  const typed = path.replace(/\.([cm]?)js$/, '.$1ts');
  return [...ENDINGS.map((ending) => path + ending), typed].find(
    (place) => existsSync(place) && statSync(place, { throwIfNoEntry: false })?.isFile() === true,
  );
}
