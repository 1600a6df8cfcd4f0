/** The paths of a subtree, stored as one set of child names per parent so that millions fit in memory. */
export class PathSet {
  readonly root: string;
  readonly #children = new Map<string, Set<string>>();
  #hasRoot = false;
  #size = 0;

  constructor(root: string) {
    this.root = root;
  }

  /** The number of paths below the root. */
  get size(): number {
    return this.#size;
  }

  has(path: string): boolean {
    if (path === this.root) return this.#hasRoot;
    const slash = path.lastIndexOf('/');
    return this.#children.get(parentOf(path, slash))?.has(path.slice(slash + 1)) ?? false;
  }

  /** Returns the child names of a path. Empty for a leaf or an unknown path. */
  children(path: string): ReadonlySet<string> {
    return this.#children.get(path) ?? NO_CHILDREN;
  }

  /** All paths, parents before their children. */
  *all(): Generator<string> {
    if (this.#hasRoot) yield this.root;
    for (const [parent, names] of this.#children) for (const name of names) yield join(parent, name);
  }

  /** Adds a path. Returns `false` if it was already present. */
  add(path: string): boolean {
    if (path === this.root) {
      const isNew = !this.#hasRoot;
      this.#hasRoot = true;
      return isNew;
    }
    const slash = path.lastIndexOf('/');
    const names = this.#children.getOrInsertComputed(parentOf(path, slash), () => new Set());
    const name = path.slice(slash + 1);
    if (names.has(name)) return false;
    names.add(name);
    this.#size += 1;
    return true;
  }

  /** Removes a path and its descendants. Returns the removed paths, children first. */
  remove(path: string): readonly string[] {
    if (!this.has(path)) return [];
    const removed: string[] = [];
    this.#removeInto(path, removed);
    return removed;
  }

  #removeInto(path: string, removed: string[]): void {
    for (const name of this.children(path)) this.#removeInto(join(path, name), removed);
    removed.push(path);
    if (path === this.root) {
      this.#hasRoot = false;
      return;
    }
    const slash = path.lastIndexOf('/');
    const parent = parentOf(path, slash);
    const names = this.#children.get(parent);
    if (names?.delete(path.slice(slash + 1)) !== true) return;
    this.#size -= 1;
    if (names.size === 0) this.#children.delete(parent);
  }
}

export function join(parent: string, name: string): string {
  return parent === '/' ? `/${name}` : `${parent}/${name}`;
}

const NO_CHILDREN: ReadonlySet<string> = new Set();

/** Returns the parent of a path other than `/`. */
export function parentOf(path: string, slash = path.lastIndexOf('/')): string {
  return slash === 0 ? '/' : path.slice(0, slash);
}
