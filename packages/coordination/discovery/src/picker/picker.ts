import { type Clock, deferred, invariant, type Random } from '@reeve/base';
import { monotonicClock } from '@reeve/client';
import {
  EventHub,
  type RecipeEvents,
  raceWithAbort,
  recipeError,
  toAbortError,
  toAbortSignal,
  type WaitOptions,
} from '@reeve/recipes';
import { DiscoveryError, requireKnownOptions } from '../discovery-error.ts';
import type { ServiceInstance } from '../instance/service-instance.ts';
import type { Candidate, Policy, Query } from '../policy/policy.ts';
import { TwoChoices } from '../policy/two-choices.ts';
import type { ClientSource } from '../session/sessions.ts';
import { VIEW_EVENTS_WAITING_MAX, type ViewState } from '../view/children-view.ts';
import { ServiceView, type ViewEvent, type ViewOptions } from '../view/service-view.ts';
import { CallTracker, type EjectionOptions, type Outcome } from './call-tracker.ts';

/** Options of `Picker`. */
export interface PickerOptions extends ViewOptions {
  /** The load-balancing policy. Default: `TwoChoices`. */
  readonly policy?: Policy;
  readonly ejection?: EjectionOptions;
  /** Default: `monotonicClock`. */
  readonly clock?: Clock;
  readonly random?: Random;
}

/** Options of `pick`. */
export interface PickOptions extends Query {
  /** Ids of instances to skip, such as those already tried. */
  readonly exclude?: ReadonlySet<string> | undefined;
}

/** Options of `call`. */
export interface CallOptions extends PickOptions, WaitOptions {
  /**
   * Maximum number of instances to try. Default: 1. Increase it only for idempotent calls, because a failed call may
   * have taken effect.
   */
  readonly attempts?: number;
  /** Whether an error counts as an instance failure. Other errors are not retried. Default: all errors count. */
  readonly isFailure?: (error: unknown) => boolean;
}

/** Events emitted by a `Picker`: the events of its `ServiceView`, plus ejections. */
export type PickerEvent =
  | ViewEvent
  /** An instance failed, and is skipped for `forMs` unless no other is available. */
  | { readonly kind: 'ejected'; readonly instance: ServiceInstance; readonly forMs: number };

/**
 * A client-side load balancer. A failing instance is ejected immediately, for longer each time it fails. If all
 * instances are ejected, one of them is picked anyway. While disconnected, the picker uses the last known instances.
 *
 * @example
 * const picker = new Picker(sessions, { service: 'api' });
 * await picker.start();
 * const response = await picker.call((instance, signal) => fetch(uriOf(instance), { signal }), { timeoutMs: 2_000 });
 */
export class Picker {
  readonly events: RecipeEvents<PickerEvent>;
  readonly #hub: EventHub<PickerEvent>;
  readonly #view: ServiceView;
  readonly #service: string;
  readonly #policy: Policy;
  readonly #tracker: CallTracker;
  readonly #clock: Clock;
  readonly #ended = new AbortController();

  constructor(source: ClientSource, options: PickerOptions) {
    requireKnownOptions(options, 'Picker', {
      service: true,
      root: true,
      policy: true,
      ejection: true,
      clock: true,
      random: true,
    });
    const { service, root, policy, ejection = {}, clock = monotonicClock, random = Math.random } = options;
    requireKnownOptions(ejection, '"ejection"', { failures: true, backoff: true });
    this.#service = service;
    this.#view = new ServiceView(source, { service, root });
    this.#policy = policy ?? new TwoChoices(random);
    this.#tracker = new CallTracker(ejection, random);
    this.#clock = clock;
    this.#hub = new EventHub(this.#view.path, { waitingMax: VIEW_EVENTS_WAITING_MAX });
    this.events = this.#hub;
    this.#view.events.subscribe((event) => this.#onViewEvent(event));
  }

  /** `stale` while the picker is disconnected and uses the last known instances. */
  get state(): ViewState {
    return this.#view.state;
  }

  /** All instances by id, in any state. */
  get instances(): ReadonlyMap<string, ServiceInstance> {
    return this.#view.instances;
  }

  /** Resolves once the instances are loaded. Throws the same errors as `ServiceView.start`. */
  start(options: WaitOptions = {}): Promise<void> {
    return this.#view.start(options);
  }

  /** Stops the picker. Takes at most two seconds. Idempotent. */
  async stop(): Promise<void> {
    this.#ended.abort(recipeError('stopped', this.#view.path));
    this.#hub.end();
    await this.#view.stop();
  }

  /**
   * Picks an instance that is `up`, or returns `undefined`. The call counts as in flight until `report` is called, so
   * report every pick, or use `call`.
   */
  pick({ exclude, ...query }: PickOptions = {}): ServiceInstance | undefined {
    if (this.state === 'stopped' || this.state === 'lost') return undefined;
    const wanted = this.#candidates().filter(({ instance }) => exclude?.has(instance.id) !== true);
    const now = this.#clock.now();
    const healthy = wanted.filter(({ instance }) => !this.#tracker.isEjected(instance.id, now));
    // If every instance is ejected, trying one is better than failing.
    const chosen = this.#policy.choose(healthy.length > 0 ? healthy : wanted, query);
    if (chosen !== undefined) this.#tracker.called(chosen.instance.id);
    return chosen?.instance;
  }

  /**
   * Like `pick`, but waits until an instance is available.
   *
   * @throws RecipeError `aborted`, `deadline_exceeded`, `stopped` or `session_over`
   */
  async next({ signal, timeoutMs, ...wanted }: PickOptions & WaitOptions = {}): Promise<ServiceInstance> {
    const given = toAbortSignal({ signal, timeoutMs }, this.#ended.signal);
    for (;;) {
      const instance = given.aborted ? undefined : this.pick(wanted);
      if (instance !== undefined) return instance;
      // Subscribe without awaiting after the check, so that no change is missed.
      const changed = deferred();
      const unsubscribe = this.#hub.subscribe(() => changed.resolve());
      await raceWithAbort(given, this.#view.path, changed.promise).finally(unsubscribe);
    }
  }

  /** Reports the outcome of a call to a picked instance. Failures count towards ejection. */
  report(instance: ServiceInstance, outcome: Outcome): void {
    // Ignore the report if the instance has since re-registered under the same id.
    if (this.instances.get(instance.id)?.registeredAt !== instance.registeredAt) return;
    const forMs = this.#tracker.answered(instance.id, outcome, this.#clock.now());
    if (forMs !== undefined) this.#hub.emit({ kind: 'ejected', instance, forMs });
  }

  /** Ids of the currently ejected instances. */
  get ejected(): ReadonlySet<string> {
    const now = this.#clock.now();
    return new Set([...this.instances.keys()].filter((id) => this.#tracker.isEjected(id, now)));
  }

  /**
   * Picks an instance, runs `work` and reports the outcome. An error counts as an instance failure unless `isFailure`
   * returns false or the caller aborted. Tries up to `attempts` instances.
   *
   * @throws DiscoveryError `no_instance`
   * @throws RecipeError `aborted`, `deadline_exceeded`, `stopped` or `session_over`
   * @throws the error of the last attempt
   */
  async call<T>(
    work: (instance: ServiceInstance, signal: AbortSignal) => Promise<T>,
    options: CallOptions = {},
  ): Promise<T> {
    const { attempts = 1, isFailure = () => true, key } = options;
    invariant(attempts >= 1, 'attempts must be at least 1');
    const wanted = toAbortSignal(options);
    const tried = new Set(options.exclude);
    for (let attempt = 1; ; attempt += 1) {
      for (const end of [wanted, this.#ended.signal]) if (end.aborted) throw toAbortError(end, this.#view.path);
      const instance = this.pick({ key, exclude: tried });
      if (instance === undefined) throw this.noInstanceError();
      try {
        const answer = await raceWithAbort(wanted, this.#view.path, work(instance, wanted));
        this.report(instance, 'ok');
        return answer;
      } catch (error) {
        const outcome = classifyError(error, wanted, isFailure);
        this.report(instance, outcome);
        tried.add(instance.id);
        if (outcome !== 'failed' || wanted.aborted || attempt >= attempts || !this.#hasOther(tried)) throw error;
      }
    }
  }

  /** Returns a `no_instance` error that explains why no instance can be picked. */
  noInstanceError(): DiscoveryError {
    const { size } = this.instances;
    const states = [...this.instances.values()].map(({ state }) => state);
    const reason =
      size === 0 ? 'no instances are registered' : `no instance is available (states: ${states.join(', ')})`;
    return new DiscoveryError({ code: 'no_instance', service: this.#service }, `${this.#service}: ${reason}`);
  }

  #candidates(): readonly Candidate[] {
    const candidates: Candidate[] = [];
    for (const instance of this.instances.values()) {
      if (instance.state === 'up') candidates.push({ instance, inFlight: this.#tracker.inFlight(instance.id) });
    }
    return candidates;
  }

  #hasOther(tried: ReadonlySet<string>): boolean {
    return this.#candidates().some(({ instance }) => !tried.has(instance.id));
  }

  #onViewEvent(event: ViewEvent): void {
    // An instance that re-registers under the same id starts with no failures.
    if (event.kind === 'gone') this.#tracker.forget(event.instance.id);
    this.#hub.emit(event);
    if (event.kind !== 'lost') return;
    this.#ended.abort(recipeError('session_over', this.#view.path));
    this.#hub.end();
  }
}

/** A timeout counts against the instance, but an abort by the caller does not. */
function classifyError(error: unknown, wanted: AbortSignal, isFailure: (error: unknown) => boolean): Outcome {
  if (wanted.aborted) return toAbortError(wanted, '/').code === 'deadline_exceeded' ? 'failed' : 'unknown';
  return isFailure(error) ? 'failed' : 'ok';
}
