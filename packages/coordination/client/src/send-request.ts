import { messageOf } from '@reeve/base';
import { type Codec, ops } from '@reeve/wire';
import type { Connection } from './connection.ts';
import type { Request } from './request.ts';

/**
 * Sends a request, or returns why it cannot be sent. Never throws: the error belongs to the request's caller, not to
 * the code that is draining the queue.
 */
export function sendRequest(connection: Connection, request: Request, bytesMax: number): string | undefined {
  const { op, body } = request.call;
  try {
    const bytes = connection.send(request, ops[op].request as Codec<unknown>, body);
    request.bytes = bytes;
    return bytes > bytesMax
      ? `the request is ${bytes} bytes, which exceeds the limit of ${bytesMax} (requestBytesMax)`
      : undefined;
  } catch (error) {
    return `invalid arguments for ${op}: ${messageOf(error)}`;
  }
}
