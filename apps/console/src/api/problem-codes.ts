import type { ReeveErrorCode } from '@reeve/sdk';

/** Error codes of the HTTP layer. */
export type ApiErrorCode =
  | 'no_key'
  | 'not_allowed'
  | 'other_origin'
  | 'host_refused'
  | 'not_found'
  | 'worker_gone'
  | 'other_console'
  | 'invalid_argument'
  | 'unsupported_media_type'
  | 'too_large'
  | 'too_many_requests'
  | 'method_not_allowed'
  | 'log_masked'
  | 'sign_out_unstored'
  | 'token_exists'
  | `${'schedule' | 'rate' | 'fleet'}_changed`
  | 'token_unknown';

export const STATUS: Readonly<Record<ApiErrorCode | ReeveErrorCode, number>> = {
  invalid_task: 400,
  invalid_argument: 400,
  invalid_schedule: 400,
  no_key: 401,
  not_allowed: 403,
  other_origin: 403,
  not_found: 404,
  task_unknown: 404,
  schedule_unknown: 404,
  event_unknown: 404,
  subscription_offered: 409,
  token_unknown: 404,
  namespace_unknown: 404,
  method_not_allowed: 405,
  task_exists: 409,
  token_exists: 409,
  schedule_changed: 409,
  rate_changed: 409,
  fleet_changed: 409,
  log_masked: 409,
  task_duplicate: 409,
  task_finished: 409,
  task_not_finished: 409,
  task_deadlock: 409,
  key_taken: 409,
  encryption_key_missing: 409,
  encryption_key_mismatch: 409,
  decryption_failed: 409,
  task_not_resumable: 409,
  retry_refused: 409,
  signals_full: 409,
  wait_closed: 409,
  stream_expired: 410,
  task_failed: 409,
  task_cancelled: 409,
  task_lost: 409,
  task_expired: 409,
  namespace_full: 409,
  namespace_busy: 409,
  namespace_deleting: 409,
  other_console: 409,
  worker_gone: 410,
  blob_missing: 410,
  too_large: 413,
  unsupported_media_type: 415,
  host_refused: 421,
  too_many_requests: 429,
  // Only for metrics: the client has already disconnected.
  aborted: 499,
  refused: 502,
  unreachable: 503,
  sign_out_unstored: 503,
  coordinator_full: 503,
  queue_full: 503,
  history_unavailable: 503,
  blob_store_unavailable: 503,
  not_initialised: 503,
  closed: 503,
  watch_overflow: 503,
  deadline_exceeded: 504,
};

/** The `title` of problem details for each status. */
export const TITLES: Readonly<Record<number, string>> = {
  400: 'Invalid request',
  401: 'Authentication required',
  403: 'Forbidden',
  404: 'Not found',
  405: 'Method not allowed',
  409: 'Conflict',
  410: 'Gone',
  413: 'Request too large',
  415: 'Unsupported media type',
  421: 'Unknown host name',
  429: 'Too many requests',
  499: 'Client closed the request',
  502: 'Rejected by the coordinator',
  503: 'Service unavailable',
  504: 'Timed out',
};
