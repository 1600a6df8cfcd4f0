import type { WithClient } from '@reeve/agent/task-log-server';
import type { Logger } from '@reeve/base';
import type { Context } from '@reeve/command/context';
import {
  type RawListenCertificate,
  readListenCertificate,
  withListenCertificate,
} from '@reeve/command/input/listen-certificate';
import { port } from '@reeve/command/input/numbers';
import { clientTls } from '@reeve/command/input/tls-files';
import type { Command } from 'commander';

/** Parsed options of the task log server. */
export interface RawTaskLogs extends RawListenCertificate {
  readonly logsPort?: number;
  readonly logsHost?: string;
  /** False with `--no-logs`. */
  readonly logs: boolean;
}

/** Adds the options of the task log server. */
export function withTaskLogs(command: Command): Command {
  return withListenCertificate(command, 'task logs')
    .option('--logs-port <port>', 'Port that serves "reeve tasks logs" (default: a free one)', port)
    .option('--logs-host <address>', 'Address for --logs-port (default: the address used to reach the coordinators)')
    .option('--no-logs', 'Do not keep or serve full task logs; only the tail is stored with each task');
}

/** Starts to keep and serve the logs of this process's tasks. @throws CliError `usage` */
export async function serveTaskLogs(
  { settings: { connect, root, tls } }: Context,
  raw: RawTaskLogs,
  { logger, withClient }: { readonly logger: Logger; readonly withClient?: WithClient },
) {
  const [{ TaskLogServer }, { TaskLogs }] = await Promise.all([
    import('@reeve/agent/task-log-server'),
    import('@reeve/worker'),
  ]);
  const security = { ...clientTls(tls), listenCertificate: readListenCertificate(raw) };
  const address = { host: raw.logsHost, port: raw.logsPort ?? 0 };
  return new TaskLogServer(new TaskLogs(logger), { connect, root, logger, withClient, ...address, ...security });
}
