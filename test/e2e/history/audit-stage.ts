import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { connect } from '@reeve/client';
import type { AuditLog } from '@reeve/console/answers';
import { type HistoryOptions, runHistory } from '@reeve/history';
import { runMaster } from '@reeve/master';
import { AuditLogStore } from '@reeve/task-store/audit';
import { Layout } from '@reeve/tasks';
import { decodeAuditCursor, listSections } from '@reeve/tasks/audit';
import { atTestEnd, eventually, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { startCoordinator } from '../../../apps/history/test/cluster.ts';
import { reeve } from '../fleet.ts';

export type Entry = AuditLog['entries'][number];

const WAIT = { deadlineMs: 120_000, intervalMs: 100 };

/** A coordinator and a master in this process. */
export async function startAuditStage() {
  const { port } = await startCoordinator();
  const [address, layout, directory] = [`127.0.0.1:${port}`, new Layout(), temporaryDirectory()];
  const client = await connect({ servers: address, sessionTimeoutMs: 40_000 });
  atTestEnd(() => client.close());
  const master = await runMaster({ connect: address });
  atTestEnd(() => master.stop());
  const log = new AuditLogStore(client, layout);
  const run = async (...words: readonly string[]) => {
    const command = new TestProcess(reeve(...words, '--connect', address), {});
    const { code } = await command.exited;
    return { code, stdout: command.stdout, stderr: command.stderr };
  };
  const untilMoved = () =>
    eventually(async () => (await log.listInboxes()).length === 0, { what: 'empty inboxes', ...WAIT });
  const isArchived = async () => {
    const cursor = decodeAuditCursor((await client.getData(layout.auditLog.archived)).data);
    return listSections((await log.readIndex()).index).every(
      ([name, { dropped, pages }]) =>
        cursor?.counts[name] === pages.reduce((sum, { entries }) => sum + entries, dropped),
    );
  };
  return {
    address,
    port,
    client,
    layout,
    log,
    run,
    untilMoved,
    untilArchived: () => untilMoved().then(() => eventually(isArchived, { what: 'history archives the log', ...WAIT })),
    async audit(...words: readonly string[]): Promise<readonly Entry[]> {
      // `TestProcess` keeps only the end of a long output.
      const [program = '', ...args] = reeve('audit', '--json', '--connect', address, ...words);
      const { stdout } = await promisify(execFile)(program, args, { maxBuffer: 2 ** 26 });
      return stdout.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as Entry]));
    },
    async startHistory(options: Partial<HistoryOptions> = {}) {
      const history = await runHistory({
        connect: address,
        database: { kind: 'sqlite', directory, freeBytesMin: 0 },
        ...options,
      });
      atTestEnd(() => history.stop());
      return history;
    },
  };
}
