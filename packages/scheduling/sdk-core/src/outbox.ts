/** `reeve/outbox`: builds the rows of an outbox table on any runtime. Nothing that it imports may use Node. */
export {
  type EventRowOptions,
  eventRow,
  type OutboxRow,
  outboxRow,
  type RowOptions,
  type SignalRowOptions,
  signalRow,
} from './outbox/rows.ts';
export { ReeveError, type ReeveErrorCode, type ReeveFacts } from './reeve-error.ts';
