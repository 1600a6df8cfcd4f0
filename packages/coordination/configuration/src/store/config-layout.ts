import { decodeKey, encodeKey, scopeOf } from '../model/key.ts';

const REVISION_DIGITS = 10;

/** The znode layout of a configuration. */
export class ConfigLayout {
  readonly root: string;
  /** Holds the current revision. Every change updates it, which serializes changes. */
  readonly revision: string;
  /** Has one child per scope, which followers watch. Each scope has one child per key. */
  readonly scopes: string;
  /** Has one child per key that ever existed, each with one child per version. */
  readonly history: string;
  readonly schemas: string;
  /** Has one ephemeral child per reporting follower. */
  readonly followers: string;

  constructor(root: string) {
    this.root = root;
    this.revision = `${root}/revision`;
    this.scopes = `${root}/scopes`;
    this.history = `${root}/history`;
    this.schemas = `${root}/schemas`;
    this.followers = `${root}/followers`;
  }

  scope(scope: string): string {
    return `${this.scopes}/${scope}`;
  }

  value(key: string): string {
    return `${this.scope(scopeOf(key))}/${encodeKey(key)}`;
  }

  past(key: string): string {
    return `${this.history}/${encodeKey(key)}`;
  }

  version(key: string, revision: number): string {
    return `${this.past(key)}/${String(revision).padStart(REVISION_DIGITS, '0')}`;
  }

  schema(key: string): string {
    return `${this.schemas}/${encodeKey(key)}`;
  }
}

/** Returns the key that a value or a schema belongs to, or a folder of the history. */
export function keyAt(path: string): string {
  return decodeKey(path.slice(path.lastIndexOf('/') + 1));
}
