import { hostname } from 'node:os';
import { type Logger, messageOf } from '@reeve/base';
import { withTimeout } from '@reeve/base/async';
import { setInterval } from '@reeve/base/timers';
import { type AuditReport, type AuditRequest, readAudit } from '@reeve/operations/audit';
import type { Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { AuditWriter, ConsoleMarks } from '@reeve/task-store/audit';
import { type AuditEvent, categorize, isCounted, toAuditEntry } from '@reeve/tasks/audit';

export { ANONYMOUS } from '@reeve/tasks/audit';

const WRITE_MS_MAX = 10_000;
const STOP_MS_MAX = 2_000;
/** How often the console renews its mark, which a new session lacks. See `start`. */
const MARK_INTERVAL_MS = 10_000;
const CONFIRM_INTERVAL_MS = 60_000;
/** An entry that has waited for longer shows that the console cannot store them. */
const BACKLOG_MS = 30_000;
/** A client chooses the id of `noteOnce`, so it must not hide the requests of another day. */
const ONCE_MS = 3_600_000;
const NOTED_MAX = 10_000;

export interface Actor {
  readonly name: string;
  readonly address?: string | undefined;
}

/** An event to record. No field may contain a payload, a secret or an error message. */
export interface AuditNote extends Omit<AuditEvent, 'by' | 'address' | 'unverified'> {
  readonly caller: Actor;
}

/** A signal is recorded by its own transaction. */
export function toSignalSender({ name, address }: Actor) {
  return { source: 'http', by: name, ...(address !== undefined && { address }) } as const;
}

/** The audit log, as one console writes and reads it. */
export class Audit {
  readonly #reeve: Reeve;
  readonly #logger: Logger;
  readonly #writer: AuditWriter;
  readonly #noted = new Map<string, { readonly at: number; readonly stored: Promise<void> }>();
  #timer: NodeJS.Timeout | undefined;
  #marking: Promise<void> | undefined;
  #confirmedAt = Date.now();

  constructor(reeve: Reeve, logger: Logger) {
    const { connection, layout } = getSession(reeve);
    this.#reeve = reeve;
    this.#logger = logger;
    this.#writer = new AuditWriter({
      withClient: (work) => connection.run(work, { timeoutMs: WRITE_MS_MAX }),
      layout,
      logger,
    });
  }

  /** Leaves the mark by which the primary notices that this console has died. Never rejects. */
  start(): Promise<void> {
    this.#timer = setInterval(() => void this.#mark(), MARK_INTERVAL_MS).unref();
    return this.#mark();
  }

  /** Records an event. It waits briefly until a listed entry is stored, not at all for a counted one, and never rejects. */
  note({ caller, ...facts }: AuditNote): Promise<void> {
    const event = { ...facts, by: caller.name, address: caller.address };
    const isLogged =
      event.taskIds === undefined && !isCounted(categorize({ ...event, outcome: event.outcome ?? 'ok' }));
    if (isLogged) this.#log(event);
    return this.#writer.add(event);
  }

  #log(event: AuditEvent): void {
    const place = { id: '', firstAt: 0, lastAt: 0 };
    const { id: _, firstAt: __, lastAt: ___, category: ____, ...entry } = toAuditEntry(event, place);
    this.#logger.info({ event: 'console_changed', ...entry }, 'change made over HTTP');
  }

  /** Like `note`, for the requests that make up one action of a user. Only the first with this `id` is recorded. */
  noteOnce(id: string, note: AuditNote): Promise<void> {
    const key = JSON.stringify([id, note.caller.name, note.caller.address, note.action, note.object]);
    const [known, now] = [this.#noted.get(key), Date.now()];
    if (known !== undefined && now - known.at < ONCE_MS) return known.stored;
    if (this.#noted.size >= NOTED_MAX) this.#noted.clear();
    const stored = this.note(note);
    this.#noted.set(key, { at: now, stored });
    return stored;
  }

  read(request: AuditRequest, options: { readonly signal?: AbortSignal }): Promise<AuditReport> {
    return readAudit(getSession(this.#reeve), request, { ...options, unwritten: this.#writer.unwritten });
  }

  /** Stores the remaining entries. If it cannot, the mark stays, and becomes a gap. Never rejects. */
  async stop(): Promise<void> {
    clearInterval(this.#timer);
    if (!(await this.#writer.close())) {
      this.#logger.warn(
        { event: 'console_audit_dropped', entries: this.#writer.unwritten.length },
        'cannot store audit entries before stopping; dropping them',
      );
      return;
    }
    const clearing = this.#changeMark((marks) => marks.clear(this.#writer.id));
    await withTimeout(clearing, STOP_MS_MAX);
  }

  #mark(): Promise<void> {
    const renew = async (marks: ConsoleMarks) => {
      const [{ id, unwritten }, now] = [this.#writer, Date.now()];
      await marks.set(id, hostname());
      if (now - this.#confirmedAt < CONFIRM_INTERVAL_MS || unwritten.some(({ lastAt }) => now - lastAt > BACKLOG_MS))
        return;
      await marks.confirm(id, hostname());
      this.#confirmedAt = now;
    };
    this.#marking ??= this.#changeMark(renew).finally(() => {
      this.#marking = undefined;
    });
    return this.#marking;
  }

  async #changeMark(change: (marks: ConsoleMarks) => Promise<void>): Promise<void> {
    const { connection, layout } = getSession(this.#reeve);
    await connection
      .run((client) => change(new ConsoleMarks(client, layout)), { timeoutMs: WRITE_MS_MAX })
      .catch((error: unknown) => this.#logger.debug({ reason: messageOf(error) }, 'cannot update the audit mark'));
  }
}

const callers = new WeakMap<object, Actor>();

/** Names the client of a request, so that the audit entry of a later refusal is not anonymous. */
export function rememberCaller(request: object, caller: Actor): void {
  callers.set(request, caller);
}

export function recallCaller(request: object): Actor | undefined {
  return callers.get(request);
}
