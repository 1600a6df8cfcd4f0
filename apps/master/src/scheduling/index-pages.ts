import { chunk, SingleFlight } from '@reeve/base';
import type { Coordination, WatchedEvent } from '@reeve/client';
import { type ClusterState, decodePage, type IndexPage } from '@reeve/scheduler';
import { readAll } from '@reeve/task-store';
import type { Layout } from '@reeve/tasks';

/** About 1 MiB. The other namespaces of the session wait behind a read. */
const PAGES_PER_READ = 8;

export interface IndexPagesOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly cluster: ClusterState;
  /** Whether the cluster state reflects every event. */
  readonly isSynced: () => boolean;
}

/** Reads the pages of the delay index into the cluster state, on every master. A page never changes. */
export class IndexPages {
  /**
   * The creation of the folder, which differs in a copy of the tree. A copy has other zxids, so the fingerprints in its
   * pages could match the wrong version of a task.
   */
  treeId = '';
  readonly #options: IndexPagesOptions;
  readonly #prefix: string;
  readonly #unread = new Set<string>();
  readonly #reading = new SingleFlight(() => this.#readUnread());

  constructor(options: IndexPagesOptions) {
    this.#options = options;
    this.#prefix = `${options.layout.delayIndex}/`;
  }

  /** Whether a page exists that the index does not know. */
  get isBehind(): boolean {
    return this.#unread.size > 0;
  }

  toPath(name: string): string {
    return this.#prefix + name;
  }

  /** Finds the pages that were written or deleted while events were missed. */
  async list(): Promise<void> {
    const { client, layout, cluster } = this.#options;
    const { pages } = cluster.index;
    const path = layout.delayIndex;
    const [folder, listing] = await client.multiRead([
      { op: 'getData', path },
      { op: 'getChildren', path },
    ]);
    this.treeId = folder !== undefined && 'stat' in folder ? `${folder.stat.czxid}-${folder.stat.ctime}` : '';
    const names = new Set(listing !== undefined && 'children' in listing ? listing.children : []);
    for (const name of pages.names()) if (!names.delete(name)) pages.delete(name);
    this.#unread.clear();
    for (const name of names) this.#unread.add(name);
  }

  /** Adds the rows of all pages to the index. A listing of every bucket must follow, which checks them. */
  async load(): Promise<void> {
    const { cluster } = this.#options;
    for (const some of chunk([...this.#unread], PAGES_PER_READ))
      for (const [name, page] of await this.read(some)) if (this.#unread.delete(name)) cluster.addPage(name, page);
  }

  changed({ type, path }: WatchedEvent): void {
    if (!path.startsWith(this.#prefix)) return;
    const name = path.slice(this.#prefix.length);
    if (type === 'deleted') {
      this.#unread.delete(name);
      this.#options.cluster.index.pages.delete(name);
    } else if (type === 'created') {
      this.#unread.add(name);
      this.follow();
    }
  }

  /** Like `catchUp`, in the background. The next page or reconnect repeats a read that failed. */
  follow(): void {
    if (this.isBehind) this.catchUp().catch(() => {});
  }

  /** Reads the pages that events have reported. */
  catchUp(): Promise<void> {
    return this.#reading.run();
  }

  /** A page that is missing, unreadable or from another tree is undefined. */
  async read(names: readonly string[]): Promise<ReadonlyMap<string, IndexPage | undefined>> {
    const paths = names.map((name) => this.toPath(name));
    const results = await readAll(this.#options.client, paths);
    const pages = results.map((result) => ('data' in result ? decodePage(result.data, this.treeId) : undefined));
    return new Map(names.map((name, at) => [name, pages[at]]));
  }

  async #readUnread(): Promise<void> {
    const { cluster, isSynced } = this.#options;
    while (this.isBehind && isSynced()) {
      const pages = await this.read([...this.#unread.values().take(PAGES_PER_READ)]);
      for (const [name, page] of pages) if (isSynced() && this.#unread.delete(name)) cluster.followPage(name, page);
    }
  }
}
