import type { RunningMaster } from '@reeve/master';
import { listOutboxProblems, type OutboxProblem, type OutboxState } from '@reeve/tasks';
import { Gauge, type Registry } from 'prom-client';

/** The primary reports on outboxes, because a relay cannot report its own absence. */
export function watchOutboxes(registry: Registry, master: Pick<RunningMaster, 'readOutboxes'>): void {
  let reading: ReturnType<RunningMaster['readOutboxes']> | undefined;
  const gauge = (name: string, help: string, value: (outbox: OutboxState) => number | undefined) => {
    new Gauge({
      name,
      help,
      labelNames: ['namespace', 'outbox'],
      registers: [registry],
      async collect() {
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
  };
  const has = (outbox: OutboxState, ...codes: readonly OutboxProblem['code'][]) =>
    listOutboxProblems(outbox, Date.now()).some(({ code }) => codes.includes(code));
  gauge('reeve_outbox_relay_up', '1 if the outbox has a relay that works', (outbox) =>
    Number(!has(outbox, 'outbox_no_relay', 'outbox_failing')),
  );
  gauge('reeve_outbox_late', '1 if a row has waited for longer than `--late-after`', (outbox) =>
    Number(has(outbox, 'outbox_late')),
  );
  gauge(
    'reeve_outbox_waiting_rows',
    'Rows that are yet to be submitted, as last counted',
    ({ report }) => report?.waiting,
  );
  gauge('reeve_outbox_invalid_rows', 'Rows that the relay has set aside', ({ report }) => report?.invalid ?? 0);
  gauge(
    'reeve_outbox_oldest_row_seconds',
    'Age of the oldest waiting row when the rows were last counted',
    ({ report }) => report && (report.at - (report.oldestAt ?? report.at)) / 1_000,
  );
}
