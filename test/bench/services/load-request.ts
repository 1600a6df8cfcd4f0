import type { Client } from '@reeve/client';

/** The parameters of a load. */
export interface LoadRequest {
  readonly path: string;
  readonly waiters: number;
  readonly sessions: number;
  readonly count: number;
  readonly adders: number;
  readonly seconds: number;
  readonly items: number;
  readonly bytes: number;
  readonly consumers: number;
  /** Concurrent items per consumer. */
  readonly atOnce: number;
  readonly subscribers: number;
  readonly views: number;
  readonly report: 'on' | 'off';
}

/** Returns the first `many` sessions of this process. */
export type Sessions = (many: number) => Promise<readonly Client[]>;

/** Runs a load and returns its measurements. */
export type Load = (sessions: Sessions, told: LoadRequest) => unknown;
