import { randomUUID } from 'node:crypto';
import { codeOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { Coordination } from '@reeve/client';
import { GroupMember } from '@reeve/recipes';
import { encode, type FollowerRecord } from '../model/records.ts';

/** Maximum random delay before a report, in milliseconds, so that followers do not all write at once. */
const SPREAD_MS = 500;
/** Maximum number of scopes in a report. */
const SCOPES_MAX = 100;

/** The fields of a report that change over time. */
type Applied = Pick<FollowerRecord, 'applied' | 'rollouts'>;

/** Reports a follower's applied versions in an ephemeral znode, shortly after each change. */
export class FollowerReport {
  readonly #member: GroupMember;
  readonly #options: FollowerReportOptions;
  #timer: NodeJS.Timeout | undefined;

  constructor(client: Coordination, options: FollowerReportOptions) {
    const { group, self } = options;
    this.#options = options;
    // Ids are not unique: a restarted process can overlap with its previous session.
    const name = `${encodeURIComponent(self.id)}~${randomUUID().slice(0, 8)}`;
    this.#member = new GroupMember(client, { group, name, data: this.#encode() });
  }

  /** Creates the report. */
  start(): void {
    this.#member.start().catch((error) => this.#fail(error));
  }

  /** Schedules an update of the report. */
  renew(): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#member.update(this.#encode()).catch((error) => this.#fail(error));
    }, Math.random() * SPREAD_MS);
  }

  /** Deletes the report. Takes at most two seconds. */
  async stop(): Promise<void> {
    clearTimeout(this.#timer);
    await this.#member.stop();
  }

  #encode(): Buffer {
    const { applied, rollouts } = this.#options.applied();
    return encode({ ...this.#options.self, applied: newest(applied), rollouts } satisfies FollowerRecord);
  }

  #fail(error: unknown): void {
    const code = codeOf(error);
    // The follower already knows when it has been stopped or has lost its session.
    if (code !== 'stopped' && code !== 'session_over' && code !== 'aborted') this.#options.onFailure(error);
  }
}

export interface FollowerReportOptions {
  readonly group: string;
  readonly self: Omit<FollowerRecord, 'applied' | 'rollouts'>;
  readonly applied: () => Applied;
  /** Called when the server rejects the report. */
  readonly onFailure: (error: unknown) => void;
}

function newest(applied: FollowerRecord['applied']): FollowerRecord['applied'] {
  const scopes = Object.entries(applied).sort(([, a], [, b]) => b - a);
  return Object.fromEntries(scopes.slice(0, SCOPES_MAX));
}
