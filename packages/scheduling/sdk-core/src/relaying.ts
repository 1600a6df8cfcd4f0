/** Internal API for the relay of an outbox, which submits on a session of its own. */
export { ReconnectingClient } from './connection/reconnecting-client.ts';
export { EMIT_OPTIONS, type EmitRequest } from './events/emit-request.ts';
export { buildCommonSpec, Emitter, toReceiptPath } from './events/emitter.ts';
export { requireKnownOptions } from './options/known-options.ts';
export { OPTION_NAMES } from './options/option-names.ts';
export { resolveOptions, suggestOption, WORK_FIELDS } from './options/resolve-options.ts';
export { escapeToAscii } from './outbox/rows.ts';
export { FinalStatuses } from './results/final-statuses.ts';
export { SubmittedTask } from './results/submitted-task.ts';
export { parseSignal, parseWait } from './signals/signals.ts';
export { invalid, quoteValue, shortText } from './submit/argument-checks.ts';
export { prepareTask } from './submit/build-task.ts';
export type { PreparedTask } from './submit/prepared-task.ts';
export { Submitter } from './submit/submitter.ts';
export { taskIdOf } from './submit/task-id.ts';
export { LargeValues } from './values/large-values.ts';
