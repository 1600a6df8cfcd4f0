import { codeOf, type Logger, messageOf } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { ConfigFollower } from '@reeve/configuration';
import type { QueueLimits } from '@reeve/scheduler';
import {
  configPath,
  type FamilyLimit,
  familySettings,
  HANDLER_PAUSES,
  type KeyLimits,
  parseHandlerPauses,
  pauseSettings,
  type QueuePause,
  queueSettings,
  type SettingsReader,
} from '@reeve/tasks';

/** What the limits of a session are followed with. */
export interface LimitParts {
  readonly client: Coordination;
  /** The root of the platform's znodes. */
  readonly root: string;
  /** Who follows, for roll-outs. */
  readonly name: string;
  readonly logger: Logger;
  readonly onChange: (limits: Limits) => void;
}

/** What is limited: how many tasks of a queue (none while it is paused), and how many with the same key, may be assigned at the same time. */
export interface Limits {
  readonly queues: QueueLimits;
  readonly keys: KeyLimits;
  /** Nobody is given their tasks. */
  readonly pausedHandlers: ReadonlySet<string>;
}

/**
 * Follows the limits of the configuration: `queues/<queue>/limit`, `pauses/<queue>`, `handler-pauses/<handler>` and
 * `limits/<family>/atOnce`.
 */
export class LimitsFollower {
  readonly #parts: LimitParts;
  readonly #follower: ConfigFollower;
  #limits: Limits = { queues: new Map(), keys: new Map(), pausedHandlers: new Set() };
  #queues: QueueLimits = new Map();
  #paused: readonly string[] = [];

  constructor(parts: LimitParts) {
    const { client, root, name } = parts;
    this.#parts = parts;
    this.#follower = new ConfigFollower(client, {
      path: configPath(root),
      follow: ['queues', 'pauses', HANDLER_PAUSES, 'limits'],
      id: name,
    });
  }

  /** What holds now; the last that was good. */
  get limits(): Limits {
    return this.#limits;
  }

  /** Resolves when the limits are known. One that cannot be followed is told, and limits nothing. */
  async start(): Promise<void> {
    this.#follow('queues', queueSettings, (queues) => this.#takeQueues(queues));
    this.#follow('pauses', pauseSettings, (pauses) => this.#takePauses(pauses));
    this.#follow(HANDLER_PAUSES, pauseSettings, (pauses) => this.#takeHandlers(pauses));
    this.#follow('limits', familySettings, (keys) => this.#takeKeys(keys));
    this.#follower.events.subscribe((event) => {
      // Over with its session: whoever begins the next one follows anew.
      if (event.kind === 'lost' && codeOf(event.cause) !== 'session_over') this.#warn(messageOf(event.cause));
    });
    // What it cannot be followed for has just been told.
    await this.#follower.start().catch(() => undefined);
  }

  /** Takes two seconds at most. */
  stop(): Promise<void> {
    return this.#follower.stop();
  }

  #follow<T extends object>(tree: string, reader: SettingsReader<T>, take: (settings: T) => void): void {
    this.#follower.follow(tree, reader, {} as T).events.subscribe((event) => {
      if (event.kind === 'refused') this.#warn(event.problem);
      else take(event.after);
    });
  }

  #takeQueues(settings: Readonly<Record<string, { readonly limit?: number | undefined }>>): void {
    const limits = new Map<string, number>();
    for (const [queue, { limit }] of Object.entries(settings)) if (limit !== undefined) limits.set(queue, limit);
    this.#parts.logger.info({ event: 'queue_limits', limits: Object.fromEntries(limits) }, 'queue limits in use');
    this.#queues = limits;
    this.#takeRooms();
  }

  #takePauses(pauses: Readonly<Record<string, QueuePause>>): void {
    this.#paused = Object.keys(pauses);
    this.#parts.logger.info({ event: 'queues_paused', pauses }, 'assigning nothing of paused queues');
    this.#takeRooms();
  }

  #takeHandlers(settings: Readonly<Record<string, QueuePause>>): void {
    const pauses = parseHandlerPauses(settings);
    const { logger } = this.#parts;
    logger.info(
      { event: 'handlers_paused', pauses: Object.fromEntries(pauses) },
      'assigning nothing of paused handlers',
    );
    this.#take({ ...this.#limits, pausedHandlers: new Set(pauses.keys()) });
  }

  #takeRooms(): void {
    const held = this.#paused.map((queue) => [queue, 0] as const);
    this.#take({ ...this.#limits, queues: new Map([...this.#queues, ...held]) });
  }

  #takeKeys(limits: Readonly<Record<string, FamilyLimit>>): void {
    this.#parts.logger.info({ event: 'key_limits', limits }, 'limits by key in use');
    this.#take({ ...this.#limits, keys: new Map(Object.entries(limits)) });
  }

  #take(limits: Limits): void {
    this.#limits = limits;
    this.#parts.onChange(limits);
  }

  #warn(reason: string): void {
    this.#parts.logger.warn(
      { event: 'queue_limits_unusable', reason },
      'cannot use the configured queue limits; keeping the previous ones',
    );
  }
}
