/* The parsed options of `reeve outbox`. */
import type { RawStart } from '../../processes/start-service.ts';

export interface RawTable {
  readonly database?: string;
  readonly databaseFile?: string;
  readonly table?: string;
}

export interface RawRun extends RawTable, RawStart {
  readonly commands?: true;
  readonly poll?: number;
  readonly lateAfter?: number;
  readonly sessionTimeout?: number;
}

export const ROW_STATES = ['invalid', 'held', 'ready'] as const;

export interface RawList extends RawTable {
  readonly state: (typeof ROW_STATES)[number];
  readonly limit: number;
}

export interface RawSelection extends RawTable {
  readonly all?: true;
}

export interface RawForget extends RawTable {
  readonly force?: true;
}
