import { misuse } from '@reeve/attempts/journal/misuse-error';
import { COMMITS_ENTRY, listCommits } from '@reeve/run-log';
import { JOURNAL_ENTRIES_MAX } from '@reeve/tasks/journal';
import type { DurablePass } from '../engine/durable-pass.ts';
import { UNNUMBERED } from '../engine/outcome-order.ts';
import { JournalTable } from '../journal/journal-table.ts';
import type { Call } from './call.ts';

const CLOCK_READS_MAX = 10_000;

/**
 * Implements `context.now()` and `context.commit()`. They have no names: the outcome that they follow identifies them. They take
 * no number either, so code that adds them replays the same history.
 */
export class RunMarks {
  readonly #pass: DurablePass;
  #clock: JournalTable<readonly [after: number, time: number]> | undefined;
  #lastRead = { after: 0, count: 0 };

  constructor(pass: DurablePass) {
    this.#pass = pass;
  }

  /** @throws MisuseError */
  async now(call: Call): Promise<Date> {
    const { entries, journal } = this.#pass;
    const { after } = call;
    this.#pass.refuseInsideStep('context.now()');
    this.#clock ??= new JournalTable(entries, journal, 'clock');
    const clock = this.#clock;
    this.#lastRead = { after, count: after === this.#lastRead.after ? this.#lastRead.count + 1 : 1 };
    const key = `${after}.${this.#lastRead.count}`;
    const recorded = clock.values.get(key)?.[1];
    if (recorded === undefined && clock.values.size >= CLOCK_READS_MAX) {
      const message = `context.now() exceeds the limit of ${CLOCK_READS_MAX} calls per run. To continue a loop, return context.restart(payload).`;
      throw misuse('step_limit', message);
    }
    const time = recorded ?? journal.now();
    await this.#deliver(call, recorded === undefined ? () => clock.add(key, [after, time]) : undefined);
    return new Date(time);
  }

  /** @throws MisuseError */
  async commit(call: Call): Promise<void> {
    const { entries, interruption } = this.#pass;
    this.#pass.refuseInsideStep('context.commit()');
    if (call.isLate) return interruption.hold(call);
    const earlier = listCommits(entries.all);
    const value = [...earlier, call.after].slice(-JOURNAL_ENTRIES_MAX);
    const write = () => entries.note({ name: COMMITS_ENTRY, state: 'succeeded', value });
    await this.#deliver(call, call.after > (earlier.at(-1) ?? 0) ? write : undefined);
  }

  async #deliver({ index }: Call, write: (() => Promise<unknown>) | undefined): Promise<void> {
    const pass = this.#pass;
    const turn = pass.order.claim(UNNUMBERED, index);
    // A replay would not get the error of a write again, so the handler must not branch on it.
    if (write !== undefined && !pass.over.aborted) await pass.suspender.work(write).catch((error) => pass.fail(error));
    await turn.wait();
  }
}
