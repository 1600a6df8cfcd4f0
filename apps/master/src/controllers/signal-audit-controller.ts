import { type Clock, chunk, codeOf, type Logger, messageOf } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { type PrimaryStore, SignalAuditStore } from '@reeve/task-store';
import type { Layout } from '@reeve/tasks';
import type { Controller, EventType } from './controller.ts';

const ENTRIES_PER_WRITE = 500;
/** Each run rewrites the log, so the signals of this period share one. */
const INTERVAL_MS = 1_000;
const STALLED_INTERVAL_MS = 60_000;

export interface SignalAuditControllerOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly store: PrimaryStore;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Moves the audit entries of signals from their inboxes into the log, which senders may not write. */
export class SignalAuditController implements Controller {
  readonly #options: SignalAuditControllerOptions;
  readonly #audit: SignalAuditStore;
  /** True at first, because an earlier term may have left entries. */
  #hasEntries = true;
  #isBusy = false;
  #notBefore = 0;

  constructor(options: SignalAuditControllerOptions) {
    this.#options = options;
    this.#audit = new SignalAuditStore(options.client, options.layout);
  }

  get dueAt(): number | undefined {
    return this.#hasEntries && !this.#isBusy ? this.#notBefore : undefined;
  }

  changed(path: string, type: EventType): void {
    if (type === 'created' && path.startsWith(this.#options.layout.signalAudit)) this.#hasEntries = true;
  }

  work(): (() => Promise<void>) | undefined {
    const { clock, logger } = this.#options;
    if (!this.#hasEntries || this.#isBusy || clock.now() < this.#notBefore) return undefined;
    this.#hasEntries = false;
    this.#isBusy = true;
    return async () => {
      const problem = await this.#emptyInboxes().catch((error: unknown) => {
        // Other errors end the term. A wrong ACL would end every term, and stop all scheduling.
        if (codeOf(error) === 'no_auth' || codeOf(error) === 'record_refused') return messageOf(error);
        throw error;
      });
      if (problem !== undefined) {
        logger.warn(
          { event: 'signal_audit_stalled', reason: problem },
          'cannot store audit entries of signals; retrying',
        );
        this.#hasEntries = true;
      }
      this.#notBefore = clock.now() + (problem === undefined ? INTERVAL_MS : STALLED_INTERVAL_MS);
      this.#isBusy = false;
    };
  }

  /** Returns the reason if entries remain. */
  async #emptyInboxes(): Promise<string | undefined> {
    const { store, logger } = this.#options;
    let problem: string | undefined;
    for (const items of chunk((await this.#audit.listInboxes()).flat(), ENTRIES_PER_WRITE)) {
      const entries = await this.#audit.moveToLog(items, store);
      if (entries === undefined) problem = 'another client has changed an inbox';
      for (const { name, ...facts } of entries ?? [])
        logger.info({ event: 'signal_sent', signal: name, ...facts }, 'a signal was sent to a task');
    }
    return problem;
  }
}
