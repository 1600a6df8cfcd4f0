import type { IncomingMessage, ServerResponse } from 'node:http';
import { finished } from 'node:stream/promises';
import { type BlobResponse, ByteBudget } from '@reeve/task-store';
import { VALUE_BYTES_MAX } from '@reeve/tasks';
import { type BlobService, toResponse } from '../blobs/blob-service.ts';
import { describeFailure } from '../database/open-database.ts';

const PATH = /^\/v1\/namespaces\/([^/]+)\/blobs\?(.*)$/;
/** A client that stops reading or writing loses its share of the budget after this time. */
const SILENCE_MS_MAX = 20_000;

/** Serves blobs over HTTP in bounded memory. The server's limit on connections bounds the requests that wait. */
export class BlobApi {
  readonly #findService: () => BlobService | undefined;
  readonly #budget = new ByteBudget({ bytesMax: 2 * VALUE_BYTES_MAX, transfersMax: 64 });

  constructor(findService: () => BlobService | undefined) {
    this.#findService = findService;
  }

  /** Returns false if the request is not about blobs. */
  accept(request: IncomingMessage, response: ServerResponse): boolean {
    const [, namespace, search] = PATH.exec(request.url ?? '') ?? [];
    if (namespace === undefined || (request.method !== 'GET' && request.method !== 'POST')) return false;
    response.setTimeout(SILENCE_MS_MAX, () => response.destroy());
    const closed = finished(response).catch(() => undefined);
    const send = ({ status, body }: BlobResponse) => {
      response
        .writeHead(status, { 'content-type': 'application/octet-stream', 'content-length': body.length })
        .end(body);
      return closed;
    };
    this.#serve(request, { namespace, query: new URLSearchParams(search) }, send).catch((error: unknown) =>
      send(toResponse('unavailable', describeFailure(error))),
    );
    return true;
  }

  async #serve(
    request: IncomingMessage,
    { namespace, query }: { readonly namespace: string; readonly query: URLSearchParams },
    send: (response: BlobResponse) => Promise<void>,
  ): Promise<void> {
    const { headers } = request;
    const isUpload = request.method === 'POST';
    const caller = { namespace, token: headers.authorization?.replace(/^Bearer /, '') ?? '' };
    const uploader = { ...caller, permit: `${headers['reeve-permit']}` };
    const service = this.#findService();
    const tree = await service?.authorize(isUpload ? uploader : caller);
    if (service === undefined || tree === undefined)
      return send(toResponse('unauthorized', 'Invalid token or permit.'));
    const bytes = Number(isUpload ? headers['content-length'] : query.get('bytes'));
    if (!(Number.isInteger(bytes) && bytes > 0 && bytes <= VALUE_BYTES_MAX))
      return send(toResponse('invalid', `A blob has 1 to ${VALUE_BYTES_MAX} bytes.`));
    await this.#budget.run(bytes, async () => {
      if (request.socket.destroyed) return;
      if (!isUpload) return send(await service.answer({ ...caller, do: 'get', id: `${query.get('id')}`, bytes }, tree));
      const data = Buffer.concat(await request.toArray());
      return send(
        await service.answer(
          { ...uploader, do: 'put', taskId: `${query.get('task')}`, sha256: `${query.get('sha256')}`, data },
          tree,
        ),
      );
    });
  }
}
