import { type Backoff, backoffMs, codeOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { NAMESPACE_DEFAULT } from '@reeve/tasks';
import type { ArchiveGuard } from '../archive-guard.ts';
import type { AuditRetention } from '../database/audit-table.ts';
import { describeFailure } from '../database/open-database.ts';
import type { RetentionGuard } from '../database/retention-guard.ts';
import { erasesNamespace } from './eraser.ts';
import { BATCHES_PER_TURN, NamespaceArchiver } from './namespace-archiver.ts';
import type { ArchiverContext } from './namespace-context.ts';

/**
 * The pause between small batches, in which more runs gather for one commit. A commit costs as much as a hundred runs, so
 * the pause grows with the time that the last round took, up to the interval of the cursor.
 */
const LINGER = { msMin: 50, msMax: 250, factor: 10 } as const;
const IDLE_MS = 1_000;
const PRUNE_INTERVAL_MS = 5_000;
const BACKOFF: Backoff = { baseMs: 200, factor: 2, ceilingMs: 5_000, jitter: 0.3 };

interface TermContext extends ArchiverContext {
  readonly retention: RetentionGuard;
  readonly auditRetention: AuditRetention;
  readonly guard: ArchiveGuard;
  /** Runs before each claim, so also after a failover. It rejects if the database is not the one of the cluster. */
  readonly beforeClaim: () => Promise<void>;
}

interface Member {
  readonly archiver: NamespaceArchiver;
  /** Changes when the namespace's history znodes are created again. */
  readonly registration: object;
  failures: number;
  retryAt: number;
  /** When its archive was last bound: the writer's epoch, and whether it had roles. */
  bound?: { readonly epoch: number; readonly hasRoles: boolean };
}

/** One term of the elected archiver. It serves the namespaces in turn, and a failure in one does not stop the others. */
export class Archiver {
  readonly #context: TermContext;
  readonly #listNamespaces: () => ReadonlyMap<string, object>;
  readonly #members = new Map<string, Member>();
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>;
  #woken = new AbortController();
  #hasClaimed = false;
  #pruneAt = 0;

  constructor(context: TermContext, listNamespaces: () => ReadonlyMap<string, object>) {
    this.#context = context;
    this.#listNamespaces = listNamespaces;
    this.#running = this.#run();
  }

  getLag(namespace: string): NamespaceArchiver['lag'] | undefined {
    return this.#members.get(namespace)?.archiver.lag;
  }

  isFailing(namespace: string): boolean {
    return (this.#members.get(namespace)?.failures ?? 0) > 0;
  }

  wake(): void {
    if (!this.#woken.signal.aborted) this.#woken.abort();
  }

  /** Resolves after the batch in progress. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    this.wake();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      this.#woken = new AbortController();
      const startedMs = performance.now();
      await this.#updateMembers();
      let hasMore = false;
      for (const [name, member] of this.#members) {
        if (!signal.aborted && (await this.#serve(name, member)) === 'more') hasMore = true;
      }
      if (hasMore) continue;
      const lingerMs = Math.max(LINGER.msMin, LINGER.factor * (performance.now() - startedMs));
      await sleep(Math.min(LINGER.msMax, lingerMs), { signal }).catch(() => undefined);
      await sleep(IDLE_MS, { signal: this.#woken.signal }).catch(() => undefined);
    }
    await Promise.all([...this.#members.values()].map(({ archiver }) => archiver.stop()));
  }

  async #updateMembers(): Promise<void> {
    const wanted = this.#listNamespaces();
    for (const [name, { archiver, registration }] of this.#members) {
      if (wanted.get(name) === registration) continue;
      this.#members.delete(name);
      await archiver.stop();
    }
    for (const [name, registration] of wanted) {
      if (this.#members.has(name)) continue;
      const archiver = new NamespaceArchiver(this.#context, name, () => this.wake());
      this.#members.set(name, { archiver, registration, failures: 0, retryAt: 0 });
    }
  }

  async #serve(name: string, member: Member): Promise<'more' | 'done'> {
    const { client, writer, clock, logger, beforeClaim } = this.#context;
    const { archiver } = member;
    if (clock.now() < member.retryAt || client.state !== 'connected') return 'done';
    const isRoot = name === NAMESPACE_DEFAULT;
    const isReady = async () => this.#isBound(name, member) && (await this.#eraseNamespaces(name));
    try {
      if (!this.#hasClaimed || member.failures > 0) await beforeClaim().then(() => writer.claim());
      this.#hasClaimed = true;
      if (await this.#eraseNamespaces(name)) {
        await this.#bind(name, member);
        await archiver.eraser.run();
      }
      if (member.bound === undefined) return 'done';
      const pruned = isRoot ? await this.#prune() : 'done';
      const archived = await archiver.archive(isReady);
      await archiver.advance();
      await archiver.audit.archive(isReady);
      if (member.failures > 0) logger.info({ event: 'history_resumed', namespace: name }, 'archiving resumed');
      member.failures = 0;
      return pruned === 'more' ? pruned : archived;
    } catch (error) {
      // After a lost connection the step is repeated, and after a lost session the term ends.
      if (client.state !== 'connected' || this.#stopping.signal.aborted) return 'done';
      // The namespace is being deleted. The registrar soon drops it, or creates the missing znode again.
      if (!isRoot && codeOf(error) === 'no_node') {
        member.retryAt = clock.now() + IDLE_MS;
        return 'done';
      }
      const reason = describeFailure(error);
      if (member.failures === 0) {
        logger.warn({ event: 'history_stalled', namespace: name, reason }, 'cannot archive finished tasks; retrying');
      }
      member.failures += 1;
      member.retryAt = clock.now() + backoffMs(BACKOFF, member.failures, Math.random);
      await archiver.reportProblem(reason).catch(() => undefined);
      return 'done';
    }
  }

  /**
   * Carries out the erasures of the default namespace, because they include those of whole namespaces. Returns false if
   * some are left, or if what has been read of the namespace `name` may be erased.
   */
  async #eraseNamespaces(name: string): Promise<boolean> {
    const root = this.#members.get(NAMESPACE_DEFAULT);
    if (name === NAMESPACE_DEFAULT || root === undefined || !root.archiver.eraser.mayHaveWork) return true;
    if (root.failures > 0 || !this.#isBound(NAMESPACE_DEFAULT, root)) return false;
    const erased = await root.archiver.eraser.run();
    return erased !== 'more' && !erasesNamespace(erased, name);
  }

  #isBound(name: string, { bound }: Member): boolean {
    const { writer, guard } = this.#context;
    return bound?.epoch === writer.epoch && bound.hasRoles === guard.hasRoles(name);
  }

  async #bind(name: string, member: Member): Promise<void> {
    if (this.#isBound(name, member)) return;
    const { writer, guard } = this.#context;
    const [{ epoch }, hasRoles] = [writer, guard.hasRoles(name)];
    await guard.bind(name, writer);
    member.bound = { epoch, hasRoles };
  }

  async #prune(): Promise<'more' | 'done'> {
    const { writer, retention, auditRetention, clock } = this.#context;
    if (clock.now() < this.#pruneAt) return 'done';
    await retention.review(clock.now());
    // Deletion must keep up with the batches that all namespaces add in a round.
    for (let step = 0; step <= this.#members.size * BATCHES_PER_TURN; step += 1) {
      const results = [
        await writer.prune(retention, clock.now()),
        await writer.pruneAudit(auditRetention, clock.now()),
      ];
      if (results.includes('more')) continue;
      this.#pruneAt = clock.now() + PRUNE_INTERVAL_MS;
      return 'done';
    }
    return 'more';
  }
}
