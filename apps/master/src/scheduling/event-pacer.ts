import type { Coordination } from '@reeve/client';

/** The longest that the coordinator holds back an event. */
const PACE_MS = 4;
/** Pacing begins when this many events arrive within `BURST_MS`. */
const BURST_EVENTS = 32;
const BURST_MS = 50;
/** After a task has waited for the primary, pacing stays off for `URGENT_MS`, or until `noteCalm` has counted `CALM_TASKS_MIN` tasks. */
const URGENT_MS = 500;
const CALM_TASKS_MIN = 8;

type Client = Pick<Coordination, 'paceEvents' | 'isServerGuarded' | 'onSession'>;

const pacers = new WeakMap<Client, EventPacer>();

/**
 * Has the coordinator send events in groups while many arrive and no task waits for this master's reaction to them: on a
 * standby, during a stream of submits, and while submits assign their own tasks. Waking up costs more than handling an event.
 */
export class EventPacer {
  readonly #client: Client;
  #isPaced = false;
  #events = 0;
  #burstSince = 0;
  #calmTasks = 0;
  #urgentAt = Number.NEGATIVE_INFINITY;

  /** The namespaces of a session share its connection, and so its pacer. */
  static of(client: Client): EventPacer {
    return pacers.getOrInsertComputed(client, () => new EventPacer(client));
  }

  private constructor(client: Client) {
    this.#client = client;
    client.onSession(() => {
      this.#isPaced = false;
    });
  }

  noteEvent(): void {
    this.#events += 1;
    if (this.#events < BURST_EVENTS) return;
    const now = performance.now();
    const isCalm = now - this.#urgentAt > URGENT_MS || this.#calmTasks >= CALM_TASKS_MIN;
    const isDue = isCalm && now - this.#burstSince <= BURST_MS;
    this.#events = 0;
    this.#burstSince = now;
    // Apache ZooKeeper would ignore the request.
    if (isDue && !this.#isPaced && this.#client.isServerGuarded) this.#pace(PACE_MS);
  }

  /** Counts tasks that pacing would not have delayed: their submits assigned them, or they lingered in a stream. */
  noteCalm(count: number): void {
    this.#calmTasks += count;
  }

  /** A task or step has waited for the primary, so the next one may wait for its next event. */
  noteUrgent(): void {
    this.#urgentAt = performance.now();
    this.#calmTasks = 0;
    if (this.#isPaced) this.#pace(0);
  }

  /** A request fails only with its connection, and the next connection begins without pacing. */
  #pace(intervalMs: number): void {
    this.#isPaced = intervalMs > 0;
    this.#client.paceEvents?.(intervalMs).catch(() => undefined);
  }
}
