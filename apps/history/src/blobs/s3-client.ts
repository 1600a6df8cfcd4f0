import { request as requestHttp } from 'node:http';
import { Agent, request as requestHttps } from 'node:https';
import { createSecureContext, rootCertificates } from 'node:tls';
import type { Backoff } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { hashBlob } from '@reeve/task-store';
import { VALUE_BYTES_MAX } from '@reeve/tasks';
import { AwsV4Signer } from 'aws4fetch';
import type { BlobContent, BlobUpload } from './blob-content.ts';
import { S3Credentials } from './s3-credentials.ts';
import { requireKmsEncryption, S3Error, toResponseError } from './s3-error.ts';
import { S3Exchange } from './s3-exchange.ts';
import type { S3Location } from './s3-location.ts';

const TRIES_MAX = 3;
const SILENCE_MS_MAX = 20_000;
/** Shorter than the time after which servers and load balancers close an idle connection. */
const IDLE_MS_MAX = 4_000;
const BACKOFF: Backoff = { baseMs: 100, factor: 3, ceilingMs: 1_000, jitter: 0.5 };
const REFUSED_KEYS = ['ExpiredToken', 'InvalidToken', 'TokenRefreshRequired', 'InvalidAccessKeyId'];
/** S3 can send an error with the status 200, and so can a proxy. No blob begins like this, because blobs are JSON. */
const MARKUP = /^\s*<(\?xml|Error|!doctype|html|List)/i;
const MARKUP_BYTES = 16;
const EMPTY_SHA256 = hashBlob('');

export interface S3Request {
  readonly method: 'GET' | 'PUT' | 'DELETE';
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** A failed request is repeated only if the chunks are an array, or still unread. */
  readonly body?: BlobUpload;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Signs, sends and repeats requests to S3. AWS's own client would not do: it cannot limit only the waits for S3, and
 * takes a proxy's page with the status 200 for the object.
 */
export class S3Client {
  readonly #region: string;
  readonly #silenceMsMax: number;
  readonly #httpsAgent: Agent | undefined;
  readonly #credentials: S3Credentials;
  readonly #signingKeys = new Map<string, ArrayBuffer>();
  /** The time of S3 minus that of this machine, once S3 has refused a request because of it. */
  #skewMs = 0;

  constructor(location: S3Location, silenceMsMax = SILENCE_MS_MAX) {
    const secureContext = location.ca && createSecureContext({ ca: [...rootCertificates, ...location.ca] });
    this.#region = location.region;
    this.#silenceMsMax = silenceMsMax;
    this.#httpsAgent = secureContext && new Agent({ keepAlive: true, timeout: IDLE_MS_MAX, secureContext });
    this.#credentials = new S3Credentials(location, this.#httpsAgent);
  }

  /** Returns the body of a successful response. Only that of a GET is streamed. @throws S3Error */
  send(request: S3Request): Promise<BlobContent> {
    const source = request.body?.chunks ?? [];
    let isSpent = false;
    async function* spend(): AsyncIterable<Buffer> {
      isSpent = true;
      yield* source;
    }
    return retry(() => this.#sendOnce(request, Array.isArray(source) ? source : spend()), {
      backoff: BACKOFF,
      signal: request.signal,
      onError: (error, { failures }) => {
        if (!(error instanceof S3Error)) throw error;
        const isRenewed = REFUSED_KEYS.includes(error.code) && this.#credentials.renew();
        const mayPass = error.facts.isTransient || isRenewed || error.code === 'RequestTimeTooSkewed';
        if (!mayPass || isSpent || failures === TRIES_MAX) throw error;
      },
    });
  }

  async #sendOnce(request: S3Request, chunks: BlobContent['chunks']): Promise<BlobContent> {
    const { method, body, signal } = request;
    const { url, headers } = await this.#sign(request);
    const options = {
      method,
      headers: {
        ...Object.fromEntries(headers),
        ...(body && { 'content-length': body.bytes }),
        ...(!Array.isArray(chunks) && { expect: '100-continue' }),
      },
    };
    const sent =
      url.protocol === 'https:'
        ? requestHttps(url, { ...options, agent: this.#httpsAgent })
        : requestHttp(url, options);
    const exchange = new S3Exchange(sent, { silenceMsMax: this.#silenceMsMax, signal });
    const response = await exchange.send(chunks);
    const { statusCode = 0, headers: received } = response;
    const [rest, bytes] = [exchange.read(), Number(received['content-length'])];
    const start = await readUpTo(rest, MARKUP_BYTES);
    const isMarkup = MARKUP.test(start.toString('latin1', 0, 1_000));
    if (method === 'GET' && statusCode === 200 && !isMarkup && bytes > start.length)
      return { bytes, chunks: prepend(start, rest) };
    const data = Buffer.concat([start, await readUpTo(rest, VALUE_BYTES_MAX)]);
    await rest.return();
    const isError = isMarkup && /<(Error|html)[\s>]/i.test(data.toString('latin1', 0, 1_000));
    if (statusCode >= 200 && statusCode < 300 && !isError) {
      requireKmsEncryption(request.headers ?? {}, response);
      return { bytes: data.length, chunks: [data] };
    }
    const error = toResponseError(response, { method, region: this.#region, xml: data.toString('utf8', 0, 10_000) });
    if (error.code === 'RequestTimeTooSkewed') this.#skewMs = Date.parse(received.date ?? '') - Date.now() || 0;
    throw error;
  }

  async #sign({ method, url, headers, body }: S3Request) {
    const { accessKeyId, secretAccessKey, sessionToken } = await this.#credentials.read();
    // Bound the cache, which gains a key each day and with each refresh of the credentials.
    if (this.#signingKeys.size > 8) this.#signingKeys.clear();
    return new AwsV4Signer({
      accessKeyId,
      secretAccessKey,
      ...(sessionToken && { sessionToken }),
      service: 's3',
      region: this.#region,
      method,
      url,
      datetime: new Date(Date.now() + this.#skewMs).toISOString().replace(/[:-]|\.\d+/g, ''),
      // The store refuses a body that does not have the signed hash.
      headers: { ...headers, 'x-amz-content-sha256': body?.sha256 ?? EMPTY_SHA256 },
      cache: this.#signingKeys,
    }).sign();
  }
}

/** Reads whole chunks until they have `bytes` or end, and leaves the rest to be read. */
async function readUpTo(chunks: AsyncIterator<Buffer, void>, bytes: number): Promise<Buffer> {
  const all: Buffer[] = [];
  for (let left = bytes; left > 0;) {
    const { done, value } = await chunks.next();
    if (done === true) break;
    all.push(value);
    left -= value.length;
  }
  return Buffer.concat(all);
}

async function* prepend(start: Buffer, rest: AsyncGenerator<Buffer, void>): AsyncIterable<Buffer> {
  try {
    yield start;
    yield* rest;
  } finally {
    await rest.return();
  }
}
