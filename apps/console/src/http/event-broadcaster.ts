import type { ServerResponse } from 'node:http';
import type { Logger } from '@reeve/base';
import { setInterval } from '@reeve/base/timers';
import type { TaskChange, TaskId } from '@reeve/sdk';
import type { Overview } from '../api/schemas/responses.ts';
import { redactChange } from '../auth/redaction.ts';
import { type WorkerEvent, WorkerWatcher } from '../cache/worker-watcher.ts';
import type { ConsoleState } from '../console-state.ts';
import { diffOverviews } from '../overview/overview-changes.ts';
import { isKnownPlain, maskChange } from '../sensitive/open-masker.ts';

/** Overview changes are batched for this long. */
const TICK_MS = 500;
/** Ticks between overview updates when no task changes. */
const QUIET_TICKS = 4;
/** Ticks between keep-alive comments. Proxies close idle connections. */
const KEEP_ALIVE_TICKS = 30;
/** A client with this many unsent bytes is disconnected. */
const BUFFERED_BYTES_MAX = 1024 * 1024;

/** Event topics, in addition to individual tasks. */
export const TOPICS = ['overview', 'workers'] as const;
export type Topic = (typeof TOPICS)[number];

interface Subscriber {
  readonly response: ServerResponse;
  readonly taskIds: ReadonlySet<TaskId>;
  readonly about: ReadonlySet<Topic>;
  readonly seesPayloads: boolean;
}

/** Broadcasts server-sent events. Each event is serialized once for all subscribers. */
export class EventBroadcaster {
  readonly #state: ConsoleState;
  readonly #workers: WorkerWatcher;
  readonly #subscribers = new Set<Subscriber>();
  #timer: NodeJS.Timeout | undefined;
  #version = -1;
  #ticks = 0;
  #lastOverview: Overview | undefined;
  /** Subscribers that have not received a full overview yet. */
  readonly #newcomers = new Set<Subscriber>();

  constructor(state: ConsoleState, logger: Logger) {
    this.#state = state;
    this.#workers = new WorkerWatcher({
      reeve: state.reeve,
      logger,
      onEvent: (news) => this.#publishWorkerEvent(news),
    });
  }

  /** Adds a subscriber. Calls `onEnd` when its connection closes. */
  add(subscriber: Subscriber, onEnd: () => void): void {
    const { response } = subscriber;
    // The client disconnected during authentication, so no `close` event will follow.
    if (response.closed) return onEnd();
    response.writeHead(200, {
      'content-type': 'text/event-stream; charset=utf-8',
      'cache-control': 'no-store, no-transform',
      'x-accel-buffering': 'no',
    });
    this.#subscribers.add(subscriber);
    if (subscriber.about.has('overview')) this.#newcomers.add(subscriber);
    response.on('error', () => {});
    response.on('close', () => {
      this.#subscribers.delete(subscriber);
      this.#newcomers.delete(subscriber);
      if (this.#subscribersOf('workers').length === 0) this.#workers.stop();
      if (this.#subscribers.size === 0) this.#stopTimer();
      onEnd();
    });
    this.#send(subscriber, eventText('armed', { at: Date.now() }));
    if (subscriber.about.has('workers')) this.#workers.start();
    this.#version = -1;
    this.#timer ??= setInterval(() => void this.#tick(), TICK_MS);
  }

  /** Sends a task event to the subscribers of that task. */
  publish(change: TaskChange): void {
    if (this.#subscribers.size === 0) return;
    if (change.kind === 'armed') return this.#sendAll(eventText('armed', { at: change.at }));
    const concerned = [...this.#subscribers].filter(({ taskIds }) => taskIds.has(change.taskId));
    if (concerned.length === 0) return;
    if (change.kind !== 'finished' || isKnownPlain(this.#state, change.taskId)) this.#sendChange(concerned, change);
    else void maskChange(this.#state, change).then((masked) => this.#sendChange(concerned, masked));
  }

  #sendChange(concerned: readonly Subscriber[], change: TaskChange): void {
    const [full, redacted] = [eventText('task', change), eventText('task', redactChange(change))];
    for (const subscriber of concerned.filter((one) => this.#subscribers.has(one)))
      this.#send(subscriber, subscriber.seesPayloads ? full : redacted);
  }

  stop(): void {
    this.#stopTimer();
    this.#workers.stop();
    for (const { response } of this.#subscribers) response.end();
  }

  #stopTimer(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  async #tick(): Promise<void> {
    this.#ticks += 1;
    if (this.#ticks % KEEP_ALIVE_TICKS === 0) this.#sendAll(': keep-alive\n\n');
    if (this.#subscribersOf('overview').length === 0) return;
    const { version } = this.#state.index;
    if (version === this.#version && this.#ticks % QUIET_TICKS !== 0) return;
    this.#version = version;
    const overview = await this.#state.overview.get().catch(() => undefined);
    if (overview === undefined) return;
    const { value } = overview;
    const changes = this.#lastOverview && diffOverviews(this.#lastOverview, value);
    this.#lastOverview = value;
    // Send an event even without changes: it prompts the pages to refresh their other data.
    const news = changes === undefined ? eventText('news', { at: value.at }) : eventText('changes', changes);
    const all = this.#newcomers.size === 0 ? '' : eventText('overview', value);
    for (const subscriber of this.#subscribersOf('overview'))
      this.#send(subscriber, this.#newcomers.delete(subscriber) ? all : news);
  }

  #publishWorkerEvent(news: WorkerEvent): void {
    const text = eventText(news.kind === 'armed' ? 'armed' : 'worker', news.kind === 'armed' ? { at: news.at } : news);
    for (const subscriber of this.#subscribersOf('workers')) this.#send(subscriber, text);
  }

  #subscribersOf(topic: Topic): readonly Subscriber[] {
    return [...this.#subscribers].filter(({ about }) => about.has(topic));
  }

  #sendAll(text: string): void {
    for (const subscriber of this.#subscribers) this.#send(subscriber, text);
  }

  #send({ response }: Subscriber, text: string): void {
    if (response.writableLength > BUFFERED_BYTES_MAX) response.destroy();
    else response.write(text);
  }
}

function eventText(event: string, data: unknown): string {
  return `event: ${event}\ndata: ${JSON.stringify(data)}\n\n`;
}
