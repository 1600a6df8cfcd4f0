import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { setInterval } from '@reeve/base/timers';

/** Polling interval. A change is reported when the next poll finds no further change. */
const POLL_MS = 250;

/** Files beyond this number are not tracked. */
const FILES_MAX = 2_000;

/** Matches relative imports: `from './a.js'`, `import('./a')`, `require('../a')`. */
const RELATIVE_IMPORT = /\b(?:from|import|require)\s*\(?\s*(['"])(\.{1,2}\/[^'"\n]+)\1/g;
const EXTENSIONS = ['', '.js', '.ts', '.mjs', '.cjs', '.mts', '.cts', '.json', '/index.js', '/index.ts'];

/** Tracks changes to the handler modules and the files that they import by relative paths. */
export class HandlerFiles {
  readonly #modules: readonly string[];
  #states: ReadonlyMap<string, string>;
  #version = 1;
  #timer: NodeJS.Timeout | undefined;

  constructor(modules: readonly string[]) {
    this.#modules = modules;
    this.#states = snapshotFiles(modules);
  }

  /** The current version of the files. It increases with each change. */
  version(): number {
    if ([...this.#states].some(([file, state]) => fingerprint(file) !== state)) {
      this.#states = snapshotFiles(this.#modules);
      this.#version += 1;
    }
    return this.#version;
  }

  /** Calls `onChange` once files have changed and then stopped changing. */
  watch(onChange: () => void): void {
    let [seen, reported] = [this.#version, this.#version];
    this.#timer = setInterval(() => {
      const version = this.version();
      const isStable = version === seen;
      seen = version;
      if (!isStable || version === reported) return;
      reported = version;
      onChange();
    }, POLL_MS);
  }

  unwatch(): void {
    clearInterval(this.#timer);
  }
}

function snapshotFiles(modules: readonly string[]): ReadonlyMap<string, string> {
  const states = new Map<string, string>();
  const pending = [...modules];
  for (let file = pending.pop(); file !== undefined && states.size < FILES_MAX; file = pending.pop()) {
    if (states.has(file)) continue;
    // Recorded before the file is read, so that a concurrent write counts as a change.
    states.set(file, fingerprint(file));
    pending.push(...findImports(file));
  }
  return states;
}

function fingerprint(file: string): string {
  const found = statSync(file, { throwIfNoEntry: false });
  return found === undefined ? 'missing' : `${found.ino} ${found.size} ${found.mtimeMs}`;
}

function findImports(file: string): readonly string[] {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch {
    return [];
  }
  return [...text.matchAll(RELATIVE_IMPORT)].flatMap(
    ([, , path = '']) => resolveImport(resolve(dirname(file), path)) ?? [],
  );
}

/** Resolves an import path, which may omit the extension or use `.js` for a TypeScript file. */
function resolveImport(path: string): string | undefined {
  const typed = path.replace(/\.([cm]?)js$/, '.$1ts');
  return [...EXTENSIONS.map((extension) => path + extension), typed].find(
    (candidate) => existsSync(candidate) && statSync(candidate, { throwIfNoEntry: false })?.isFile() === true,
  );
}
