import type { HistoryState } from '../history/history-store.ts';

const NAMED_TASKS_MAX = 3;

export interface BlobProblem {
  readonly code:
    | 'blob_store_wrong'
    | 'blob_store_failing'
    | 'blob_store_corrupt'
    | 'blob_store_unreplicated'
    | 'blobs_lost';
  readonly message: string;
  readonly advice: string;
}

export const LOST_BLOBS_ADVICE = 'Restore the data, or give it up with "reeve history accept-loss".';

export const UNREPLICATED_ADVICE =
  'Keep them in S3 (history.blobs in reeve.yaml, or "reeve history --blobs s3://BUCKET/PREFIX") or in PostgreSQL (history.database, or --database). If that disk survives its machine, set history.blobs or --blobs to "disk".';

const PROBLEMS = {
  unreplicated: {
    subject: 'refuses large values, and running tasks that have one wait',
    advice: UNREPLICATED_ADVICE,
  },
  wrong: {
    subject: 'has the wrong blob store',
    advice: 'Bring the right store back, or restart that process with its address.',
  },
  failing: { subject: 'cannot use the blob store', advice: 'Repair the store. Tasks with large values wait for it.' },
  corrupt: {
    subject: 'has read corrupt data from the blob store',
    advice:
      '"reeve history verify" lists the tasks. Restore their blobs from a backup, and retry those that have failed.',
  },
} as const;

/** Lists what history has reported about its blob store, for the CLI and the console. */
export function listBlobProblems({ servers, lost }: Pick<HistoryState, 'servers' | 'lost'>): readonly BlobProblem[] {
  const problems = servers.flatMap(({ host, blobProblem }): BlobProblem[] => {
    if (blobProblem === undefined) return [];
    const { subject, advice } = PROBLEMS[blobProblem.kind];
    const message = `History on ${host} ${subject}: ${blobProblem.message}`;
    return [{ code: `blob_store_${blobProblem.kind}`, message, advice }];
  });
  if (lost === undefined) return problems;
  const tasks = lost.tasks === 1 ? '1 task' : `${lost.tasks.toLocaleString('en')} tasks`;
  const named = `${lost.taskIds.slice(0, NAMED_TASKS_MAX).join(', ')}${lost.tasks > NAMED_TASKS_MAX ? ', …' : ''}`;
  const message = `The blob store has lost data of ${tasks}: ${named}`;
  const advice = `"reeve history verify" lists them. ${LOST_BLOBS_ADVICE}`;
  return [...problems, { code: 'blobs_lost', message, advice }];
}
