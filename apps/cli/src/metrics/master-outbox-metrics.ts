import { Gauge, type Registry } from '@prometheus-io/client';
import type { RunningMaster } from '@reeve/master';
import { findCurrentReport, listOutboxProblems, type OutboxProblem, type OutboxState } from '@reeve/tasks';

/** The primary reports on outboxes, because a relay cannot report its own absence. */
export function watchOutboxes(registry: Registry, master: Pick<RunningMaster, 'readOutboxes'>): void {
  let reading: ReturnType<RunningMaster['readOutboxes']> | undefined;
  const define = (name: string, help: string, value: (outbox: OutboxState) => number | undefined) => ({
    name,
    help,
    labelNames: ['namespace', 'outbox'],
    registers: [registry],
    async collect(this: Gauge<string>) {
      reading ??= master.readOutboxes().finally(() => {
        reading = undefined;
      });
      const outboxes = await reading;
      this.reset();
      for (const outbox of outboxes) {
        const found = value(outbox);
        if (found !== undefined) this.set({ namespace: outbox.namespace, outbox: outbox.name }, found);
      }
    },
  });
  const has = (outbox: OutboxState, ...codes: readonly OutboxProblem['code'][]) =>
    listOutboxProblems(outbox, Date.now()).some(({ code }) => codes.includes(code));
  new Gauge(
    define('reeve_outbox_relay_up', '1 if the outbox has a relay that works', (outbox) =>
      Number(!has(outbox, 'outbox_no_relay', 'outbox_failing')),
    ),
  );
  new Gauge(
    define('reeve_outbox_late', '1 if a row has waited for longer than `--late-after`', (outbox) =>
      Number(has(outbox, 'outbox_late')),
    ),
  );
  new Gauge(
    define(
      'reeve_outbox_waiting_rows',
      'Rows that are yet to be submitted; absent while no relay can count them',
      (outbox) => findCurrentReport(outbox, Date.now())?.waiting,
    ),
  );
  new Gauge(
    define(
      'reeve_outbox_invalid_rows',
      'Rows that the relay has set aside, as last counted',
      ({ report }) => report?.invalid ?? 0,
    ),
  );
  new Gauge(
    define(
      'reeve_outbox_oldest_row_seconds',
      'Age of the oldest waiting row; absent while no relay can count the rows',
      (outbox) => {
        const report = findCurrentReport(outbox, Date.now());
        return report && (report.at - (report.oldestAt ?? report.at)) / 1_000;
      },
    ),
  );
}
