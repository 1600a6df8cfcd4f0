import { findExpiry } from '@reeve/base/certificates';
import { clientTls } from '@reeve/command/input/tls-files';
import type { Settings } from '@reeve/command/settings';
import type { Problem } from '@reeve/console/answers';
import { type EnsembleView, queryEnsemble } from '@reeve/console/ensemble';
import { findProblems, readServices, readZooKeeperProblems, summarizeProblems } from '@reeve/console/problems';
import type { OutboxStatus } from '@reeve/operations/query/outboxes';
import type { CallOptions, Overview, Reeve } from '@reeve/sdk';
import { buildOverview, getSession, surveyCluster } from '@reeve/sdk/following';
import { type BackupProblem, type BackupRecord, listBackupProblems, listOutboxProblems } from '@reeve/tasks';

const PROBLEMS_PER_CODE_MAX = 100;

/** The output of `reeve status`. */
export interface Status extends Overview {
  readonly problems: readonly Problem[];
  /** Absent if the cluster knows of no backup, or hides them from the caller. */
  readonly backups?: Omit<BackupRecord, 'failing'> & { readonly problems: readonly BackupProblem[] };
  readonly outboxes?: readonly OutboxStatus[];
}

interface StatusQuery extends CallOptions {
  readonly settings: Pick<Settings, 'connect' | 'tls'>;
  readonly ensemble: Promise<EnsembleView | undefined>;
  /** Waits longer for exact counts, and reads a larger sample of a large backlog. */
  readonly isThorough?: boolean;
}

/** Invalid TLS files fail the status too, which reports them. */
export async function readEnsemble({ connect, tls }: StatusQuery['settings']): Promise<EnsembleView | undefined> {
  try {
    return await queryEnsemble(connect, clientTls(tls).tls);
  } catch {
    return undefined;
  }
}

export async function readStatus(reeve: Reeve, query: StatusQuery): Promise<Status> {
  const { settings, ensemble: pendingEnsemble, isThorough = false, ...options } = query;
  const { connection, layout } = getSession(reeve);
  const servers = { connect: settings.connect, tls: connection.tls };
  const [{ cluster, survey }, services, zooKeeper, ensemble] = await Promise.all([
    connection.run((client, request) => surveyCluster(client, { layout, request }, { isQuick: !isThorough }), options),
    connection.run((client, request) => readServices(client, { layout, request }), options),
    connection.run((client, request) => readZooKeeperProblems(client, { layout, request }, servers), options),
    pendingEnsemble,
  ]);
  const own = settings.tls?.cert === undefined ? undefined : findExpiry(settings.tls.cert, connection.tls?.cert ?? '');
  const certificates = [...(own ? [{ ...own, holder: 'this client' }] : []), ...services.certificates];
  const now = Date.now();
  const all = findProblems({ ...survey, cluster: { ...cluster, ...services, certificates }, ensemble, zooKeeper, now });
  const { failing: _, ...backups } = services.backups;
  const outboxes = services.outboxes.map((state) => ({ ...state, problems: listOutboxProblems(state, now) }));
  return {
    ...buildOverview(cluster, survey, now),
    problems: summarizeProblems(all, { shown: PROBLEMS_PER_CODE_MAX, isSampled: survey.isSampled }),
    ...toProblemFields(all),
    ...(Object.keys(backups).length > 0 && {
      backups: { ...backups, problems: listBackupProblems(services.backups, now) },
    }),
    ...(outboxes.length > 0 && { outboxes }),
  };
}

/** The JSON fields that repeat some of the problems. */
function toProblemFields(problems: readonly Problem[]): object {
  const select = (codes: RegExp) => problems.flatMap(({ code, message }) => (codes.test(code) ? message : []));
  const [coordinatorProblems, otherProcesses] = [select(/^(coordinator|zookeeper)_/), select(/^other_version$/)];
  const standby = problems.find(({ code }) => code === 'history_standby_missing');
  const blobProblems = problems.flatMap(({ code, message, advice }) =>
    /^blob(_store_|s_lost$)/.test(code) ? { code, message, advice } : [],
  );
  return {
    ...(coordinatorProblems.length > 0 && { coordinatorProblems }),
    ...(standby && { missingStandby: `${standby.message}. ${standby.advice}` }),
    ...(otherProcesses.length > 0 && { otherProcesses }),
    ...(blobProblems.length > 0 && { blobProblems }),
  };
}
