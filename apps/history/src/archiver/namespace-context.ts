import type { Clock, Logger } from '@reeve/base';
import type { ClientTls, Coordination, TransactionPart } from '@reeve/client';
import type { HistoryGap, HistoryLayout, Layout } from '@reeve/tasks';
import type { HistoryRetention, HistoryWriter } from '../database/history-writer.ts';

/** What the archivers of all namespaces share. */
export interface ArchiverContext {
  readonly client: Coordination;
  /** Its CA also verifies the workers that serve logs. */
  readonly connection?: { readonly tls?: ClientTls | undefined };
  /** The cluster root. */
  readonly root: string;
  /** The elected candidate's znode. Every write to the tree checks that it still exists. */
  readonly candidatePath: string;
  readonly writer: HistoryWriter;
  readonly retention: HistoryRetention;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onArchived: (namespace: string, count: number) => void;
}

/** What the parts of one namespace's archiver share. */
export interface NamespaceContext extends ArchiverContext {
  readonly namespace: string;
  readonly layout: Layout;
  readonly paths: HistoryLayout;
  readonly wake: () => void;
  /** Writes to the tree in one fenced transaction. */
  readonly write: (...parts: readonly TransactionPart[]) => Promise<void>;
  /** Call it before the write that hides the loss, so that a crash reports a gap twice rather than never. */
  readonly reportGap: (gap: Omit<HistoryGap, 'at'>) => Promise<void>;
}
