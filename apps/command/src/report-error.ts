import { CodedError, codeOf, messageOf, withoutPasswords } from '@reeve/base';
import type { ConfigFacts } from '@reeve/configuration';
import type { DiscoveryFacts } from '@reeve/discovery';
import type { RecipeFacts } from '@reeve/recipes';
import type { ReeveErrorCode } from '@reeve/sdk';
import { CliError } from './cli-error.ts';
import { EXIT_CODES, type ExitCode } from './exit-codes.ts';
import type { Colors } from './output/colors.ts';

/** The exit code and error output of a failed command. */
export interface Report {
  readonly exitCode: ExitCode;
  readonly code: string;
  readonly message: string;
  readonly advice?: string;
  /** The affected task, if any. */
  readonly taskId?: string;
  /** Only a refused retry has these two. */
  readonly reason?: unknown;
  readonly inPlace?: unknown;
}

const REEVE_CODES: Readonly<Record<ReeveErrorCode, ExitCode>> = {
  invalid_task: EXIT_CODES.usage,
  invalid_schedule: EXIT_CODES.usage,
  invalid_argument: EXIT_CODES.usage,
  namespace_unknown: EXIT_CODES.notFound,
  namespace_deleting: EXIT_CODES.refused,
  namespace_busy: EXIT_CODES.refused,
  signals_full: EXIT_CODES.refused,
  encryption_key_missing: EXIT_CODES.refused,
  encryption_key_mismatch: EXIT_CODES.refused,
  decryption_failed: EXIT_CODES.refused,
  wait_closed: EXIT_CODES.refused,
  stream_expired: EXIT_CODES.notFound,
  namespace_full: EXIT_CODES.refused,
  queue_full: EXIT_CODES.refused,
  coordinator_full: EXIT_CODES.refused,
  task_unknown: EXIT_CODES.notFound,
  schedule_unknown: EXIT_CODES.notFound,
  event_unknown: EXIT_CODES.notFound,
  subscription_offered: EXIT_CODES.refused,
  task_exists: EXIT_CODES.refused,
  task_duplicate: EXIT_CODES.refused,
  key_taken: EXIT_CODES.refused,
  task_finished: EXIT_CODES.refused,
  task_not_finished: EXIT_CODES.refused,
  retry_refused: EXIT_CODES.refused,
  task_not_resumable: EXIT_CODES.refused,
  task_deadlock: EXIT_CODES.refused,
  task_failed: EXIT_CODES.failed,
  task_cancelled: EXIT_CODES.failed,
  task_lost: EXIT_CODES.failed,
  task_expired: EXIT_CODES.failed,
  not_initialised: EXIT_CODES.refused,
  refused: EXIT_CODES.refused,
  unreachable: EXIT_CODES.unreachable,
  history_unavailable: EXIT_CODES.unreachable,
  blob_store_unavailable: EXIT_CODES.unreachable,
  blob_missing: EXIT_CODES.failed,
  deadline_exceeded: EXIT_CODES.timedOut,
  aborted: EXIT_CODES.interrupted,
  closed: EXIT_CODES.interrupted,
  watch_overflow: EXIT_CODES.failed,
};

/** Error codes of the client, server, storage, coordinator, master and worker. */
const PROCESS_CODES: Readonly<Record<string, ExitCode>> = {
  access_open: EXIT_CODES.usage,
  config_invalid: EXIT_CODES.usage,
  config_unreadable: EXIT_CODES.usage,
  platform_unsupported: EXIT_CODES.usage,
  invalid_option: EXIT_CODES.usage,
  text_unreadable: EXIT_CODES.usage,
  worker_options_invalid: EXIT_CODES.usage,
  handlers_unusable: EXIT_CODES.usage,
  check_failed: EXIT_CODES.failed,
  backup_incomplete: EXIT_CODES.failed,
  outbox_conflict: EXIT_CODES.refused,
  outbox_in_use: EXIT_CODES.refused,
  outbox_unknown: EXIT_CODES.notFound,
  no_node: EXIT_CODES.notFound,
  token_unknown: EXIT_CODES.notFound,
  connection_loss: EXIT_CODES.unreachable,
};

const RECIPE_CODES: Readonly<Record<RecipeFacts['code'], ExitCode>> = {
  invalid_argument: EXIT_CODES.usage,
  session_over: EXIT_CODES.lost,
  lost: EXIT_CODES.lost,
  stopped: EXIT_CODES.interrupted,
  aborted: EXIT_CODES.interrupted,
  deadline_exceeded: EXIT_CODES.timedOut,
  name_taken: EXIT_CODES.refused,
  in_doubt: EXIT_CODES.lost,
  unreadable: EXIT_CODES.refused,
  out_of_range: EXIT_CODES.refused,
  full: EXIT_CODES.refused,
  too_large: EXIT_CODES.usage,
  events_overflow: EXIT_CODES.failed,
};

/** Service discovery error codes. */
const DISCOVERY_CODES: Readonly<Record<DiscoveryFacts['code'], ExitCode>> = {
  invalid_argument: EXIT_CODES.usage,
  invalid_instance: EXIT_CODES.usage,
  no_instance: EXIT_CODES.notFound,
  probe_failed: EXIT_CODES.failed,
};

/** Configuration error codes. */
const CONFIG_CODES: Readonly<Record<ConfigFacts['code'], ExitCode>> = {
  invalid_argument: EXIT_CODES.usage,
  key_invalid: EXIT_CODES.usage,
  key_unknown: EXIT_CODES.notFound,
  key_conflict: EXIT_CODES.refused,
  value_invalid: EXIT_CODES.refused,
  value_unfit: EXIT_CODES.usage,
  version_conflict: EXIT_CODES.refused,
  version_unknown: EXIT_CODES.notFound,
  nothing_to_change: EXIT_CODES.refused,
  schema_invalid: EXIT_CODES.usage,
  rollout_under_way: EXIT_CODES.refused,
  rollout_unknown: EXIT_CODES.notFound,
  stage_invalid: EXIT_CODES.usage,
  too_large: EXIT_CODES.usage,
  too_many: EXIT_CODES.refused,
  record_unreadable: EXIT_CODES.refused,
};

const EXIT_CODE_BY_ERROR: Readonly<Record<string, ExitCode>> = {
  ...PROCESS_CODES,
  ...RECIPE_CODES,
  ...CONFIG_CODES,
  ...DISCOVERY_CODES,
  ...REEVE_CODES,
};

/** Converts any error to a report. */
export function toReport(error: unknown): Report {
  // Drop a stack trace from user code that is quoted in the message.
  const [message = ''] = withoutPasswords(messageOf(error)).split(/\n[ \t]+at /, 1);
  if (error instanceof CliError) {
    return { exitCode: error.exitCode, code: error.code, message, ...errorDetails(error.facts) };
  }
  // Other coded errors count as refusals. Their message or advice explains the fix.
  if (error instanceof CodedError) {
    const { code, facts } = error;
    return { exitCode: EXIT_CODE_BY_ERROR[code] ?? EXIT_CODES.refused, code, message, ...errorDetails(facts) };
  }
  const advice =
    (error as NodeJS.ErrnoException | undefined)?.syscall === 'listen'
      ? 'Stop the process that uses this port, or choose another address or port.'
      : 'This is a bug in Reeve. Please report it with the output of --log-level debug.';
  return { exitCode: EXIT_CODES.failed, code: codeOf(error) ?? 'internal_error', message, advice };
}

/** Formats the message, and the advice on a second line. */
export function formatReport(report: Report, colors: Colors): string {
  const first = `${colors.red('reeve:')} ${report.message}`;
  return report.advice === undefined ? first : `${first}\n${colors.dim(report.advice)}`;
}

/** Extracts the advice and task id from the facts of an error. */
export function errorDetails(facts: object): Pick<Report, 'advice' | 'taskId' | 'reason' | 'inPlace'> {
  return {
    ...('inPlace' in facts && 'reason' in facts ? { reason: facts.reason, inPlace: facts.inPlace } : {}),
    ...('advice' in facts && typeof facts.advice === 'string' ? { advice: facts.advice } : {}),
    ...('taskId' in facts && typeof facts.taskId === 'string' ? { taskId: facts.taskId } : {}),
  };
}
