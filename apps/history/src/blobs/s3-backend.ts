import { ignoreCodes } from '@reeve/base';
import { ByteBudget, hashMd5 } from '@reeve/task-store';
import { VALUE_BYTES_MAX } from '@reeve/tasks';
import { type BlobBackend, finishWrites, type HeldBlob, type ListedBlob, parseBlobId } from './blob-backend.ts';
import { type BlobContent, type BlobUpload, collect } from './blob-content.ts';
import { S3Client } from './s3-client.ts';
import { S3Error } from './s3-error.ts';
import type { S3Location, S3Place } from './s3-location.ts';
import { parseXml } from './s3-xml.ts';

/** A value up to this size is received first, so that history can repeat its request. The client repeats a larger one. */
const HELD_BYTES_MAX = 1024 * 1024;
/** For the objects of all batches together. */
const BATCH_PUTS_MAX = 64;

/** Only `NoSuchKey` means that the blob is missing. Another 404, such as `NoSuchBucket`, is a failure of the store. */
const ignoreMissingKey = ignoreCodes('NoSuchKey');

/** Keeps blobs in an S3-compatible store. */
export class S3Backend implements BlobBackend {
  readonly kind = 's3';
  readonly #location: S3Location;
  readonly #client: S3Client;
  /** For the large values of clients that send no MD5, as in FIPS mode. */
  readonly #budget = new ByteBudget({ bytesMax: 2 * VALUE_BYTES_MAX, transfersMax: 64 });
  readonly #batchPuts = new ByteBudget({ bytesMax: BATCH_PUTS_MAX, transfersMax: BATCH_PUTS_MAX });
  #place: Promise<S3Place> | undefined;

  constructor(location: S3Location, { silenceMsMax }: { readonly silenceMsMax?: number } = {}) {
    this.#location = location;
    this.#client = new S3Client(location, silenceMsMax);
  }

  async put(key: string, upload: BlobUpload): Promise<void> {
    const url = await this.#toUrl(key);
    const send = async (body: BlobUpload) => {
      const headers = { ...this.#location.encryption, ...toChecksumHeader(body) };
      await this.#client.send({ method: 'PUT', url, headers, body });
    };
    const sendWhole = async () => {
      const data = await collect(upload.chunks);
      await send({ ...upload, md5: upload.md5 ?? hashMd5(data), chunks: [data] });
    };
    if (upload.bytes <= HELD_BYTES_MAX) return sendWhole();
    return upload.md5 === undefined ? this.#budget.run(upload.bytes, sendWhole) : send(upload);
  }

  /** S3 takes one object per request. */
  putAll(blobs: readonly HeldBlob[]): Promise<void> {
    let hasFailed = false;
    const put = async ({ key, sha256, data }: HeldBlob) => {
      if (hasFailed) return;
      await this.put(key, { bytes: data.length, sha256, chunks: [data] }).catch((error: unknown) => {
        hasFailed = true;
        throw error;
      });
    };
    return finishWrites(blobs.map((blob) => this.#batchPuts.run(1, () => put(blob))));
  }

  async get(key: string, signal?: AbortSignal): Promise<BlobContent | undefined> {
    const url = await this.#toUrl(key);
    return this.#client.send({ method: 'GET', url, signal }).catch(ignoreMissingKey);
  }

  async delete(key: string): Promise<void> {
    const url = await this.#toUrl(key);
    await this.#client.send({ method: 'DELETE', url }).catch(ignoreMissingKey);
  }

  /** A page may be short or empty without being the last. */
  async *list(folder: string): AsyncIterable<readonly ListedBlob[]> {
    const place = await this.#findPlace();
    let token: string | undefined;
    do {
      const page = await this.#readPage(place, { folder: `${folder}/`, token });
      yield page.blobs;
      token = page.next;
    } while (token !== undefined);
  }

  async #readPage(
    { bucketUrl, prefix }: S3Place,
    { folder = '', token }: { folder?: string; token?: string | undefined } = {},
  ) {
    const query = new URLSearchParams({ 'list-type': '2', prefix: prefix + folder });
    if (token !== undefined) query.set('continuation-token', token);
    const { chunks } = await this.#client.send({ method: 'GET', url: `${bucketUrl}?${query}` });
    const page = parseXml((await collect(chunks)).toString()).ListBucketResult;
    const next = page?.IsTruncated === 'false' ? undefined : (page?.NextContinuationToken ?? '');
    if (next === '')
      throw new S3Error({ code: 'InvalidListing', isTransient: false }, 'S3 sent no complete listing of the bucket');
    const blobs = (page?.Contents ?? []).map(({ Key, Size }) => ({
      key: Key.slice(prefix.length),
      bytes: Number(Size),
    }));
    return { blobs, next };
  }

  async #toUrl(key: string): Promise<string> {
    const { bucketUrl, prefix } = await this.#findPlace();
    return bucketUrl + prefix + key;
  }

  #findPlace(): Promise<S3Place> {
    this.#place ??= this.#resolveEndpoint().catch((error: unknown) => {
      this.#place = undefined;
      throw error;
    });
    return this.#place;
  }

  /**
   * Finds out by a request whether an endpoint such as `https://shop.example.com` is the bucket `shop` itself, or a
   * server that has that bucket.
   */
  async #resolveEndpoint(): Promise<S3Place> {
    const { bucket, prefix, endpointAsBucketUrl: bucketUrl } = this.#location;
    if (bucketUrl === undefined) return this.#location;
    try {
      await this.#readPage({ bucketUrl, prefix });
    } catch (error) {
      if (error instanceof S3Error && error.code === 'Timeout') throw error;
      await this.#readPage(this.#location).catch(() => Promise.reject(error));
      return this.#location;
    }
    // Objects that were stored through such an endpoint may be below `<bucket>/`. Keep using that prefix
    // if it has any.
    const nested = { bucketUrl, prefix: `${bucket}/${prefix}` };
    const page = await this.#readPage(nested).catch(ignoreCodes('AccessDenied'));
    return page?.blobs.some(({ key }) => isOwnKey(key)) === true ? nested : { bucketUrl, prefix };
  }
}

function isOwnKey(key: string): boolean {
  return key.startsWith('_probe/') || parseBlobId(key.slice(key.indexOf('/') + 1)) !== undefined;
}

/** Object Lock requires a checksum. Every store accepts MD5, but a machine in FIPS mode cannot compute it. */
function toChecksumHeader({ md5, sha256 }: BlobUpload): Record<string, string> {
  const toBase64 = (hex: string) => Buffer.from(hex, 'hex').toString('base64');
  return md5 === undefined ? { 'x-amz-checksum-sha256': toBase64(sha256) } : { 'content-md5': toBase64(md5) };
}
