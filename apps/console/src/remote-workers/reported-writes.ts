import { STORED_FORMS } from '@reeve/base/values';
import { checkStreamName, encodeStreamValue } from '@reeve/execution/remote';
import type { StreamFailure, StreamWrite } from '@reeve/tasks';
import { RefusedValue } from './poll-body.ts';
import type { ReportedRunning } from './turn-schemas.ts';

/** Converts the stream writes of a poll. An invalid one fails its own task, and not the poll. */
export function parseReportedWrites({ fence, writes = [] }: ReportedRunning): StreamWrite[] | StreamFailure {
  // Each poll may reach another console, which continues the same attempt.
  const parsed: StreamWrite[] = [{ kind: 'begin', owner: `fence ${fence}` }];
  for (const { serial, stream, value } of writes) {
    if (value instanceof RefusedValue)
      return { code: 'stream_invalid', message: value.describe(stream === undefined ? 'state' : 'chunk') };
    const json =
      stream === undefined
        ? encodeStreamValue(value, 'state', STORED_FORMS)
        : (checkStreamName(stream) ?? encodeStreamValue(value, 'chunk', STORED_FORMS));
    if (typeof json !== 'string') return json;
    parsed.push(stream === undefined ? { kind: 'publish', json, serial } : { kind: 'chunk', stream, json, serial });
  }
  return parsed;
}
