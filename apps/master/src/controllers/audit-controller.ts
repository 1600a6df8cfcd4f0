import { codeOf, messageOf } from '@reeve/base';
import type { TransactionPart } from '@reeve/client';
import { type AuditBacklog, AuditLogStore, ConsoleMarks } from '@reeve/task-store/audit';
import { toGapEntry } from '@reeve/tasks/audit';
import { BaseController, type Controller, type EventType, type TermParts, type Work } from './controller.ts';

/** Each run rewrites the last pages, so the entries of this period share one. */
const INTERVAL_MS = 1_000;
const STALLED_INTERVAL_MS = 60_000;
/** A console that has had no session for this long counts as dead. */
const CONSOLE_GRACE_MS = 120_000;
/** A console's oldest unwritten count is younger than this when it confirms its mark. */
const CONSOLE_LAG_MS = 60_000;
const NO_BACKLOG: AuditBacklog = { items: [], entries: [], signals: [] };

export type AuditControllerOptions = TermParts<'client' | 'layout' | 'store' | 'clock' | 'logger'>;

/** Moves audit entries from their inboxes into the log, which senders may not write, and reports lost consoles as gaps. */
export class AuditController extends BaseController<AuditControllerOptions> implements Controller {
  readonly #log = new AuditLogStore(this.options.client, this.options.layout);
  readonly #sources = [`${this.options.layout.signalAudit}/`, `${this.options.layout.auditLog.folder}/`];
  /** The consoles without a session: when this term has noticed that. */
  #absent = new Map<string, number>();
  /** True at first, because an earlier term may have left entries. */
  #hasChanges = true;
  #notBefore = 0;

  get dueAt(): number | undefined {
    if (this.isBusy) return undefined;
    if (this.#hasChanges) return this.#notBefore;
    const since = Math.min(...this.#absent.values());
    return Number.isFinite(since) ? Math.max(this.#notBefore, since + CONSOLE_GRACE_MS) : undefined;
  }

  changed(path: string, type: EventType): void {
    const { consoles } = this.options.layout.auditLog;
    const isNews = type === 'created' && this.#sources.some((source) => path.startsWith(source));
    if (isNews || (type !== 'data_changed' && path.startsWith(consoles))) this.#hasChanges = true;
  }

  work(): Work | undefined {
    const { clock, logger } = this.options;
    const { dueAt } = this;
    if (dueAt === undefined || clock.now() < dueAt) return undefined;
    this.#hasChanges = false;
    return this.whileBusy(async () => {
      const problem = await this.#run().catch(toProblem);
      if (problem !== undefined) {
        logger.warn({ event: 'signal_audit_stalled', reason: problem }, 'cannot store audit entries; retrying');
        this.#hasChanges = true;
      }
      this.#notBefore = clock.now() + (problem === undefined ? INTERVAL_MS : STALLED_INTERVAL_MS);
    });
  }

  /** Returns the reason if entries remain. */
  async #run(): Promise<string | undefined> {
    let items = await this.#log.listInboxes();
    do {
      const backlog = await this.#log.readMovable(items);
      const problem = await this.#move(backlog);
      if (problem !== undefined) return problem;
      for (const { name, ...facts } of backlog.signals)
        this.options.logger.info({ event: 'signal_sent', signal: name, ...facts }, 'a signal was sent to a task');
      items = items.slice(Math.max(1, backlog.items.length));
    } while (items.length > 0);
    return this.#reportLostConsoles();
  }

  async #move(backlog: AuditBacklog, extra: readonly TransactionPart[] = []): Promise<string | undefined> {
    const { since, epoch } = this.options.store;
    return this.#write([...(await this.#log.planMove(backlog, `${since}-${epoch}`)), ...extra]);
  }

  async #write(parts: readonly TransactionPart[]): Promise<string | undefined> {
    if (parts.length === 0) return undefined;
    const [refusal] = await this.options.store.write({ items: [parts], toParts: (item) => item });
    return refusal && `another client has changed the audit log (${refusal.code})`;
  }

  async #reportLostConsoles(): Promise<string | undefined> {
    const { client, layout, clock } = this.options;
    const marks = (await new ConsoleMarks(client, layout).list()).filter(({ isConnected }) => !isConnected);
    const now = clock.now();
    this.#absent = new Map(marks.map(({ id }) => [id, this.#absent.get(id) ?? now]));
    for (const { id, path, host, confirmedAt } of marks) {
      const since = this.#absent.get(id) ?? now;
      if (now < since + CONSOLE_GRACE_MS) continue;
      const gap = toGapEntry(`lost-${id}-${since}`.slice(-64), {
        reason: 'console_lost',
        from: confirmedAt - CONSOLE_LAG_MS,
        to: since,
        about: { host },
      });
      const problem = await this.#move({ ...NO_BACKLOG, entries: [gap] }, [{ op: 'delete', path }]);
      if (problem !== undefined) return problem;
      this.#absent.delete(id);
    }
    return undefined;
  }
}

/** Other errors end the term. A wrong ACL would end every term, and stop all scheduling. */
function toProblem(error: unknown): string {
  if (codeOf(error) === 'no_auth' || codeOf(error) === 'record_refused') return messageOf(error);
  throw error;
}
