import type { RecordError } from './codec.ts';

/** What reading one record gave. */
export type RecordResult<T> =
  | {
      readonly kind: 'found';
      readonly value: T;
      /** The zxid that created the znode; for an assignment the fencing token. */
      readonly czxid: number;
      /** When the znode was created, milliseconds since the epoch by the engine's clock. */
      readonly ctime: number;
      readonly version: number;
    }
  | { readonly kind: 'missing' }
  | { readonly kind: 'unreadable'; readonly error: RecordError };

/** Why the engine refused an item: the code of the part that failed, and its position among the item's parts. */
export interface Refusal {
  readonly code: string;
  readonly part: number;
}
