import { Gauge, type Registry } from '@prometheus-io/client';
import type { MasterCount, TermSurvey } from '@reeve/master';

/**
 * The gauges behind the alerts about tasks. A counter would hide a rare event from `increase()` when its series first
 * appears, or restarts after a failover. The primary bounds the number of handlers.
 */
export class TermHealthMetrics {
  readonly #failing: Gauge<'namespace' | 'handler'>;
  readonly #open: Gauge<'namespace' | 'kind' | 'name'>;
  readonly #progress: Gauge<'namespace'>;
  readonly #lost: Gauge<'namespace' | 'handler'>;
  readonly #skipped: Gauge<'namespace' | 'result'>;

  constructor(registry: Registry) {
    const named = <L extends string>(name: string, help: string, ...more: readonly L[]) => {
      return { name, help, labelNames: ['namespace' as const, ...more], registers: [registry] };
    };
    this.#failing = new Gauge(
      named('reeve_handler_failing', '1 for each handler that exceeds its maximum failure rate', 'handler'),
    );
    this.#open = new Gauge(
      named('reeve_breakers_open', 'Open circuit breakers, by handler or key family', 'kind', 'name'),
    );
    this.#progress = new Gauge(
      named(
        'reeve_progress_age_seconds',
        'Seconds since a worker last finished or suspended a task, or since this primary took over',
      ),
    );
    this.#lost = new Gauge(
      named('reeve_task_lost_timestamp_seconds', 'When a task last ended as lost, if that was recent', 'handler'),
    );
    this.#skipped = new Gauge(
      named('reeve_tick_skipped_timestamp_seconds', 'When a scheduled run was last skipped, by result', 'result'),
    );
  }

  count(count: MasterCount): void {
    if (count.kind === 'ticks' && count.count > 0 && (count.result === 'overlap' || count.result === 'too_late'))
      this.#skipped.setToCurrentTime({ namespace: count.namespace, result: count.result });
  }

  reset(): void {
    for (const gauge of [this.#failing, this.#open, this.#progress, this.#lost]) gauge.reset();
  }

  show(namespace: string, { failingHandlers, openBreakers, lostAt, progressAt, now }: TermSurvey): void {
    for (const handler of failingHandlers) this.#failing.set({ namespace, handler }, 1);
    for (const { kind, name } of openBreakers)
      this.#open.inc({ namespace, kind, name: kind === 'key' ? name.slice(0, name.indexOf(':')) : name });
    for (const [handler, at] of lostAt) this.#lost.set({ namespace, handler }, at / 1_000);
    this.#progress.set({ namespace }, Math.max(0, now - progressAt) / 1_000);
  }
}
