import { openAt } from '@reeve/access';
import { type Backoff, backoffMs, codeOf, deferred, type Logger, silent } from '@reeve/base';
import { TIMED_OUT, withTimeout } from '@reeve/base/async';
import { setTimeout, sleep } from '@reeve/base/timers';
import { type Client, connect as openSession, type TransactionPart } from '@reeve/client';
import { resolveSecurity, resolveTarget, translateError } from '@reeve/sdk-core/connecting';
import { NamespaceStore, TaskStoreError, toWriteLimit } from '@reeve/task-store';
import { encodeOutboxZnode, Layout, namespaceAt, type OutboxReport, toOutboxPaths } from '@reeve/tasks';
import { awaitElection, createOutbox, readEpoch, takeTable } from './election.ts';
import type { OutboxTable } from './outbox-table.ts';
import { describeError } from './page.ts';
import { requirePair } from './pairing.ts';
import type { OutboxPlace } from './receipts.ts';
import type { OutboxOptions, OutboxRelay } from './relay-options.ts';
import { buildReport } from './report.ts';
import { Term } from './term.ts';

const DEFAULTS = { pollMs: 100, lateAfterMs: 60_000, sessionTimeoutMs: 6_000 };
const BACKOFF: Backoff = { baseMs: 100, factor: 2, ceilingMs: 10_000, jitter: 0.5 };
/** A term that has lasted this long resets the backoff. */
const STEADY_MS = 10_000;
/** The deadline for counting the rows after a failure. It is short, because a standby cannot take over meanwhile. */
const FAILURE_COUNT_MS = 1_000;
const FAILURE_WRITE = { timeoutMs: 2_000 };

interface RelayOptions extends Omit<OutboxOptions, 'database' | 'pool' | 'table'> {
  /** Names this process in the status. */
  readonly relayId: string;
}

/**
 * Starts a relay for a table, which the caller closes. An unavailable database is a failure that the relay reports and retries.
 *
 * @throws OutboxError `outbox_conflict`; ReeveError if Reeve is unreachable or refuses the relay
 */
export async function startRelay(table: OutboxTable, options: RelayOptions): Promise<OutboxRelay> {
  const relay = new Relay(table, options);
  await relay.start();
  return relay;
}

/** Runs one term after another. Each has a session of its own, whose end releases the lease and stops its writes. */
class Relay implements OutboxRelay {
  role: OutboxRelay['role'] = 'standby';
  readonly #table: OutboxTable;
  readonly #options: RelayOptions;
  readonly #target: ReturnType<typeof resolveTarget> & ReturnType<typeof resolveSecurity>;
  readonly #layout: Layout;
  readonly #logger: Logger;
  readonly #stopping = new AbortController();
  #woken = deferred();
  #running: Promise<void> | undefined;

  constructor(table: OutboxTable, options: RelayOptions) {
    this.#table = table;
    this.#options = options;
    this.#target = { ...resolveTarget(options), ...resolveSecurity(options) };
    this.#layout = new Layout(this.#target.root);
    this.#logger = options.logger ?? silent;
  }

  async start(): Promise<void> {
    let client: Client | undefined;
    try {
      client = await this.#connect();
      await this.#register(this.#toPlace(client));
    } catch (error) {
      await client?.close();
      throw this.#translate(error);
    }
    this.#running = this.#run(client);
  }

  readonly wake = (): void => this.#woken.resolve();

  readonly stop = async (): Promise<void> => {
    this.#stopping.abort();
    this.wake();
    await this.#running;
  };

  /** Refuses a wrong pair before it creates anything. */
  async #register(place: OutboxPlace): Promise<void> {
    const { client, layout, name } = place;
    const inner = namespaceAt(layout.root);
    if (inner !== undefined) await new NamespaceStore(client, inner.root).existing(inner.namespace);
    else if (layout.root !== '' && (await client.exists(layout.root)) === undefined)
      throw new TaskStoreError({ code: 'not_initialised', root: layout.root });
    try {
      // Another relay may be pairing them right now. It writes the record's ids first, and the table's id last.
      const before = await readEpoch(place);
      const owner = await this.#table.readOwner();
      requirePair(name, owner === undefined ? before?.record : (await readEpoch(place))?.record, owner);
    } catch (error) {
      if (codeOf(error) !== 'database_unavailable') throw error;
    }
    await createOutbox(place);
  }

  async #run(first: Client): Promise<void> {
    const { signal } = this.#stopping;
    let client: Client | undefined = first;
    for (let failures = 1; !signal.aborted; failures += 1) {
      const startedAt = performance.now();
      try {
        client ??= await this.#connect();
        await this.#serve(this.#toPlace(client));
      } catch (error) {
        if (!signal.aborted) await this.#reportFailure(client, this.#translate(error));
      }
      if (client !== undefined) await this.#release(client);
      client = undefined;
      if (performance.now() - startedAt > STEADY_MS) failures = 1;
      await sleep(backoffMs(BACKOFF, failures, Math.random), { signal }).catch(() => {});
    }
    this.role = 'standby';
  }

  /** Ends a session. Closed without a connection, it would keep its lease until it expires, so this waits to reconnect. */
  async #release(client: Client): Promise<void> {
    const { sessionTimeoutMs: timeoutMs = DEFAULTS.sessionTimeoutMs } = this.#options;
    if (client.state === 'suspended')
      await client.sync('/', { timeoutMs, signal: this.#stopping.signal }).catch(() => {});
    await client.close().catch(() => {});
  }

  /** Stands by until it is elected, and then relays until it is stopped. */
  async #serve(place: OutboxPlace): Promise<void> {
    const { signal } = this.#stopping;
    const { name, commands = false, pollMs = DEFAULTS.pollMs, lateAfterMs = DEFAULTS.lateAfterMs } = this.#options;
    const onStandby = () => {
      this.role = 'standby';
    };
    const elected = await awaitElection(place, { relay: this.#options.relayId, signal, onStandby });
    if (elected === undefined) return;
    const [table, logger, { connect, tls }] = [this.#table, this.#logger, this.#target];
    const fences = await takeTable(place, table, elected);
    const term = new Term({ ...place, ...fences, connect, tls, table, commands, lateAfterMs, logger, signal });
    try {
      await term.begin();
      this.role = 'active';
      logger.info({ event: 'outbox_elected', outbox: name, epoch: fences.epoch }, 'this relay is now active');
      while (!signal.aborted) {
        this.#woken = deferred();
        if (await term.relay()) continue;
        const timer = setTimeout(this.wake, pollMs);
        await this.#woken.promise;
        clearTimeout(timer);
      }
    } finally {
      await term.close();
    }
  }

  /** Publishes a failure. The relay then gives up its lease, because a standby may be able to do what it cannot. */
  async #reportFailure(client: Client | undefined, error: unknown): Promise<void> {
    const { name } = this.#options;
    const message = describeError(error);
    this.role = 'failing';
    this.#logger.warn({ event: 'outbox_failed', outbox: name, reason: message }, 'cannot relay rows; retrying');
    if (client?.state !== 'connected') return;
    const [at, paths] = [Date.now(), toOutboxPaths(this.#layout, name)];
    const report = await this.#countBriefly(client, at);
    const failure = { relay: this.#options.relayId, at, message };
    const parts: TransactionPart[] = [{ op: 'setData', path: paths.failure, data: encodeOutboxZnode(failure) }];
    if (report !== undefined) parts.push({ op: 'setData', path: paths.report, data: encodeOutboxZnode(report) });
    await client.multi(parts, FAILURE_WRITE).catch(() => {});
  }

  /** Returns undefined unless the table belongs to this outbox, and can be read in time. */
  async #countBriefly(client: Client, at: number): Promise<OutboxReport | undefined> {
    const [table, { lateAfterMs = DEFAULTS.lateAfterMs }] = [this.#table, this.#options];
    const count = async () => {
      const [found, owner] = await Promise.all([readEpoch(this.#toPlace(client)), table.readOwner()]);
      if (owner === undefined || owner.outboxId !== found?.record.outboxId) return undefined;
      return buildReport(await table.count(), { table, at, lateAfterMs });
    };
    const report = await withTimeout(count(), FAILURE_COUNT_MS).catch(() => undefined);
    return report === TIMED_OUT ? undefined : report;
  }

  #connect(): Promise<Client> {
    const { connect: servers, auth, tls } = this.#target;
    const { sessionTimeoutMs = DEFAULTS.sessionTimeoutMs } = this.#options;
    const settings = { servers, sessionTimeoutMs, auth, logger: this.#logger, ...(tls && { tls }) };
    const { root } = this.#layout;
    return openAt(root, (aclOf) => openSession({ ...settings, aclOf, writeLimit: toWriteLimit(root) }));
  }

  #toPlace(client: Client): OutboxPlace {
    return { client, layout: this.#layout, name: this.#options.name };
  }

  #translate(error: unknown): unknown {
    return translateError(error, this.#target.connect, this.#layout.root, 'submitter');
  }
}
