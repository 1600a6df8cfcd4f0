import type { Change, Commit, Violation } from '../history.ts';

const PRIMARY = '/reeve/primary';
/** A master may change these only as the primary of the current term. */
const FENCED_PATH = /^\/reeve\/(tasks|statuses|retries|cancels|checkpoints|assignments|batches|permits)\/[^/]+\/./;

/** Knows which session belongs to which master or worker, and which master is primary. */
export class Sessions {
  /** Worker ids by session. */
  readonly workers = new Map<string, string>();
  /** Master names by session. */
  readonly masters = new Map<string, string>();
  /** The name of each worker's node, by worker id. */
  readonly hosts = new Map<string, string>();
  readonly liveWorkers = new Set<string>();
  #primarySession: string | undefined;
  #primaryName: string | undefined;

  /** The master that began the current term. */
  get primaryName(): string | undefined {
    return this.#primaryName;
  }

  /** Whether the session that began the current term is still open. */
  get hasPrimary(): boolean {
    return this.#primarySession !== undefined;
  }

  name(session: string): string {
    return this.workers.get(session) ?? this.masters.get(session) ?? 'client';
  }

  apply({ session, changes, closesSession }: Commit): void {
    for (const change of changes) this.#applyChange(session, change);
    if (!closesSession) return;
    this.liveWorkers.delete(this.name(session));
    if (session === this.#primarySession) this.#primarySession = undefined;
  }

  /** Invariant I2: a master's write comes from the current primary, and begins with a check of its term. */
  *checkFence({ session, changes }: Commit): Generator<Violation> {
    const write = changes.find(({ op, path }) => op !== 'check' && FENCED_PATH.test(path));
    if (write === undefined || !this.masters.has(session)) return;
    if (session === this.#primarySession && changes[0]?.op === 'check' && changes[0].path === PRIMARY) return;
    yield {
      rule: 'one-writer',
      message: `${this.name(session)} wrote ${write.path} without the fence of the current term`,
    };
  }

  #applyChange(session: string, { op, path, data }: Change): void {
    const [, workerId] = /^\/reeve\/workers\/(.+)/.exec(path) ?? [];
    if (path === PRIMARY && op === 'set_data') {
      this.#primarySession = session;
      this.#primaryName = (data as { masterId: string }).masterId;
      this.masters.set(session, this.#primaryName);
    } else if (path.startsWith('/reeve/masters/') && op === 'create' && !this.masters.has(session)) {
      this.masters.set(session, 'standby');
    } else if (workerId !== undefined && op === 'create') {
      this.workers.set(session, workerId);
      this.liveWorkers.add(workerId);
      this.hosts.set(workerId, (data as { host: string }).host);
    } else if (workerId !== undefined && op === 'delete') this.liveWorkers.delete(workerId);
  }
}
