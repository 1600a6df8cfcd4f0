import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { setInterval } from '@reeve/base/timers';
import { findTsconfig, type Tsconfig } from '../tsconfig.ts';

/** Polling interval. A change is reported when the next poll finds no further change. */
const POLL_MS = 250;

/** Files beyond this number are not tracked. */
const FILES_MAX = 2_000;

/** Matches imports: `from './a.js'`, `import('@/a')`, `require('../a')`. */
const IMPORT = /\b(?:from|import|require)\s*(?:\(\s*)?(['"])([^'"\n]+)\1/g;
const EXTENSIONS = ['.js', '.ts', '.tsx', '.jsx', '.mjs', '.cjs', '.mts', '.cts', '.json'];
const SUFFIXES = ['', ...EXTENSIONS, ...EXTENSIONS.map((extension) => `/index${extension}`)];

/** Tracks changes to the handler modules and the files that they import by relative paths or tsconfig aliases. */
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
  const pending = modules.map((file) => ({ file, tsconfig: findTsconfig(file) }));
  for (let next = pending.pop(); next !== undefined && states.size < FILES_MAX; next = pending.pop()) {
    const { file, tsconfig } = next;
    if (states.has(file)) continue;
    // Recorded before the file is read, so that a concurrent write counts as a change.
    states.set(file, fingerprint(file));
    pending.push(...findImports(file, tsconfig).map((imported) => ({ file: imported, tsconfig })));
  }
  return states;
}

function fingerprint(file: string): string {
  const found = statSync(file, { throwIfNoEntry: false });
  return found === undefined ? 'missing' : `${found.ino} ${found.size} ${found.mtimeMs}`;
}

function findImports(file: string, tsconfig: Tsconfig): readonly string[] {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch {
    return [];
  }
  return [...text.matchAll(IMPORT)].flatMap(([, , specifier = '']) => {
    if (/^\.{1,2}\//.test(specifier)) return resolveImport(resolve(dirname(file), specifier)) ?? [];
    const paths = tsconfig.kind === 'found' ? tsconfig.mapSpecifier(specifier) : [];
    return paths.map(resolveImport).find((path) => path !== undefined) ?? [];
  });
}

/** Resolves an import path, which may omit the extension or use `.js` for a TypeScript file. */
function resolveImport(path: string): string | undefined {
  const typed = path.replace(/\.([cm]?)js$/, '.$1ts');
  return [...SUFFIXES.map((suffix) => path + suffix), typed, `${typed}x`].find(
    (candidate) => existsSync(candidate) && statSync(candidate, { throwIfNoEntry: false })?.isFile() === true,
  );
}
