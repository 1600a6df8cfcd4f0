import { ignoreCodes } from '@reeve/base';
import type { CallOptions, Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import {
  type BlobProblem,
  findMissingStandby,
  type HistoryState,
  HistoryStore,
  listBlobProblems,
} from '@reeve/task-store';

/** Returns undefined if history is not enabled, or hidden from the caller. */
export function readHistoryState(reeve: Reeve, options: CallOptions): Promise<HistoryState | undefined> {
  const { connection, layout } = getSession(reeve);
  return connection.run(
    (client, request) => new HistoryStore(client, layout.root).read(request).catch(ignoreCodes('no_auth')),
    options,
  );
}

export function findBlobProblems(history: HistoryState | undefined): readonly BlobProblem[] {
  return history === undefined ? [] : listBlobProblems(history);
}

export function describeMissingStandby(history: HistoryState | undefined): string | undefined {
  const missing = history && findMissingStandby(history);
  return missing && `${missing.message}. ${missing.advice}`;
}
