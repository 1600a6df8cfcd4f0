import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http';
import { createServer as createTlsServer, type ServerOptions } from 'node:https';
import type { AddressInfo } from 'node:net';
import { atTestEnd } from '@reeve/testkit';
import { S3Backend } from '../src/blobs/s3-backend.ts';
import { parseS3Location } from '../src/blobs/s3-location.ts';

export const KEYS = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' };

/** Returns the URL of a server on loopback. */
export async function serve(listener: RequestListener, tls?: ServerOptions): Promise<string> {
  const server = tls ? createTlsServer(tls, listener) : createServer(listener);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  atTestEnd(async () => {
    server.close();
    server.closeAllConnections();
  });
  return `${tls ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

export function refuse(status: number, code: string, headers = {}): RequestListener {
  return (_, response) =>
    response.writeHead(status, headers).end(`<?xml version="1.0"?>\n<Error><Code>${code}</Code></Error>`);
}

/** The bucket `shop` in memory, with Object Lock's demand for a checksum. */
export class FakeS3 {
  readonly objects = new Map<string, Buffer>();
  readonly requests: IncomingMessage[] = [];
  /** Each answers one request instead of the store. */
  readonly script: RequestListener[] = [];
  endpoint = '';

  static async start(tls?: ServerOptions): Promise<FakeS3> {
    const s3 = new FakeS3();
    s3.endpoint = await serve((request, response) => {
      s3.requests.push(request);
      (s3.script.shift() ?? s3.answer)(request, response);
    }, tls);
    return s3;
  }

  locate(suffix = '', env: NodeJS.ProcessEnv = KEYS) {
    return parseS3Location(`s3://shop/reeve?endpoint=${this.endpoint}${suffix}`, env);
  }

  open(suffix = '', env: NodeJS.ProcessEnv = KEYS): S3Backend {
    return new S3Backend(this.locate(suffix, env));
  }

  readonly answer = async (request: IncomingMessage, response: ServerResponse): Promise<unknown> => {
    const { pathname, searchParams } = new URL(`${request.url}`, this.endpoint);
    const [, bucket, ...rest] = pathname.split('/');
    const key = rest.join('/');
    const chunks = await request.toArray().catch(() => undefined);
    if (chunks === undefined) return;
    if (bucket !== 'shop') return refuse(404, 'NoSuchBucket')(request, response);
    if (request.method === 'DELETE') {
      this.objects.delete(key);
      return response.writeHead(204).end();
    }
    if (request.method === 'PUT') {
      const data = Buffer.concat(chunks);
      if (request.headers['content-md5'] !== createHash('md5').update(data).digest('base64'))
        return refuse(400, 'InvalidRequest')(request, response);
      this.objects.set(key, data);
      const encryption = request.headers['x-amz-server-side-encryption'];
      if (encryption !== undefined) response.setHeader('x-amz-server-side-encryption', encryption);
      return response.end();
    }
    const data = key === '' ? this.#list(searchParams.get('prefix') ?? '') : this.objects.get(key);
    return data === undefined ? refuse(404, 'NoSuchKey')(request, response) : response.end(data);
  };

  #list(prefix: string): string {
    const items = [...this.objects]
      .filter(([key]) => key.startsWith(prefix))
      .map(([key, { length }]) => `<Contents><Key>${key}</Key><Size>${length}</Size></Contents>`);
    return `<ListBucketResult><IsTruncated>false</IsTruncated>${items.join('')}</ListBucketResult>`;
  }
}
