import { type Backoff, CodedError, codeOf, ignoreCodes, messageOf } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { timeoutSignal } from '@reeve/base/timers';
import { hashBlob } from '@reeve/task-store';
import { AwsV4Signer } from 'aws4fetch';
import type { BlobBackend, ListedBlob } from './blob-backend.ts';
import type { S3Location } from './s3-location.ts';

const TRIES_MAX = 3;
const REQUEST_MS_MAX = 30_000;
const BACKOFF: Backoff = { baseMs: 100, factor: 3, ceilingMs: 1_000, jitter: 0.5 };
/** Amazon answers these with a 4xx status, although a retry can succeed. */
const TRANSIENT_CODES = ['RequestTimeout', 'OperationAborted'];
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

class S3Error extends CodedError<{ readonly code: string; readonly isTransient: boolean }> {}

/** Keeps blobs in an S3-compatible store. */
export class S3Backend implements BlobBackend {
  readonly kind = 's3';
  readonly #location: S3Location;
  readonly #signingKeys = new Map<string, ArrayBuffer>();

  constructor(location: S3Location) {
    this.#location = location;
  }

  async put(key: string, data: Buffer): Promise<void> {
    await this.#send('PUT', this.#location.prefix + key, data);
  }

  get(key: string): Promise<Buffer | undefined> {
    return this.#send('GET', this.#location.prefix + key).catch(ignoreMissingKey);
  }

  async delete(key: string): Promise<void> {
    await this.#send('DELETE', this.#location.prefix + key).catch(ignoreMissingKey);
  }

  /** A page may be short or empty without being the last. */
  async *list(folder: string): AsyncIterable<readonly ListedBlob[]> {
    const { prefix } = this.#location;
    const query = new URLSearchParams({ 'list-type': '2', prefix: `${prefix}${folder}/` });
    for (;;) {
      const xml = (await this.#send('GET', `?${query}`)).toString();
      yield xml
        .split('<Contents>')
        .slice(1)
        .map((item) => ({
          key: readElement(item, 'Key').slice(prefix.length),
          bytes: Number(readElement(item, 'Size')),
        }));
      if (readElement(xml, 'IsTruncated') === 'false') return;
      const token = readElement(xml, 'NextContinuationToken');
      if (token === '')
        throw new S3Error({ code: 'InvalidListing', isTransient: false }, 'S3 sent an incomplete listing');
      query.set('continuation-token', token);
    }
  }

  #send(method: string, path: string, body?: Buffer): Promise<Buffer> {
    return retry(() => this.#sendOnce(method, path, body), {
      backoff: BACKOFF,
      onError: (error, { failures }) => {
        if (error instanceof S3Error && (!error.facts.isTransient || failures === TRIES_MAX)) throw error;
        if (failures < TRIES_MAX) return;
        const cause = (error as Error).cause ?? error;
        throw new S3Error(
          { code: 'Unreachable', isTransient: true },
          `Cannot reach S3: ${messageOf(cause) || codeOf(cause)}`,
        );
      },
    });
  }

  async #sendOnce(method: string, path: string, body: Buffer | undefined): Promise<Buffer> {
    const { bucketUrl, region, credentials } = this.#location;
    const { url, headers } = await new AwsV4Signer({
      ...credentials,
      service: 's3',
      region,
      method,
      url: bucketUrl + path,
      // The store refuses a body that does not have the signed hash.
      headers: { 'x-amz-content-sha256': hashBlob(body ?? '') },
      cache: this.#signingKeys,
    }).sign();
    const response = await fetch(url, {
      method,
      headers,
      body: (body as Uint8Array<ArrayBuffer> | undefined) ?? null,
      redirect: 'manual',
      signal: timeoutSignal(REQUEST_MS_MAX),
    });
    const data = Buffer.from(await response.arrayBuffer());
    if (response.ok) return data;
    const [{ status }, xml] = [response, data.toString()];
    const code = readElement(xml, 'Code');
    const actual = response.headers.get('x-amz-bucket-region') ?? readElement(xml, 'Region');
    const hint = actual === '' || actual === region ? '' : ` The bucket is in the region ${actual}.`;
    const isTransient = status >= 500 || status === 429 || TRANSIENT_CODES.includes(code);
    throw new S3Error(
      { code, isTransient },
      `S3 answered ${method} with ${status} ${code}: ${readElement(xml, 'Message').slice(0, 200)}${hint}`,
    );
  }
}

/** Any other 404, such as `NoSuchBucket`, says nothing about the blob. */
const ignoreMissingKey = ignoreCodes('NoSuchKey');

function readElement(xml: string, name: string): string {
  const [, text = ''] = new RegExp(`<${name}>([^<]*)</${name}>`).exec(xml) ?? [];
  return text.replace(/&(#?)(\w+);/g, (all, isNumeric: string, entity: string) =>
    isNumeric ? String.fromCharCode(Number(`0${entity}`)) : (ENTITIES[entity] ?? all),
  );
}
