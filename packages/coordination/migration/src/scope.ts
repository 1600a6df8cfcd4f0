import { baseName, isWithin } from '@reeve/wire';

/** Selects the znodes to migrate. */
export interface ScopeOptions {
  /** The root of the subtree, or `/` for everything. */
  readonly path: string;
  /** Subtrees to skip. */
  readonly exclude: readonly string[];
  /** Whether to copy the subtree's quotas. */
  readonly quotas: 'copied' | 'left_out';
  /** `server` if either side has no chroot, so that `/zookeeper` is reserved. `chroot` if both have one. */
  readonly root: 'server' | 'chroot';
}

const RESERVED = '/zookeeper';
const QUOTA_ROOT = '/zookeeper/quota';

/** The set of znodes to migrate. It excludes `/zookeeper`, except for the quotas if requested. */
export class Scope {
  /** The subtrees to walk, in order. Quotas come last, so that they cannot reject the copy. */
  readonly roots: readonly string[];
  readonly #exclude: readonly string[];

  constructor({ path, exclude, quotas, root }: ScopeOptions) {
    const own = root === 'server' ? [RESERVED] : [];
    this.#exclude = [...exclude, ...own];
    const withQuotas = quotas === 'copied' && root === 'server';
    this.roots = withQuotas ? [path, path === '/' ? QUOTA_ROOT : QUOTA_ROOT + path] : [path];
  }

  /** Whether a znode under one of the roots is included. */
  includes(path: string): boolean {
    if (this.isQuota(path)) return true;
    return !this.#exclude.some((root) => isWithin(path, root));
  }

  isQuota(path: string): boolean {
    return this.roots.length > 1 && isWithin(path, this.roots[1] as string);
  }

  /** Whether the server maintains the znode's data, as it does for quota usage. */
  isServerManaged(path: string): boolean {
    return this.isQuota(path) && baseName(path) === 'zookeeper_stats';
  }
}
