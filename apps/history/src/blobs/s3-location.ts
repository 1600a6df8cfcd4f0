import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { messageOf } from '@reeve/base';
import { HistoryError } from '../history-error.ts';

export interface S3Place {
  /** Ends with a slash, as does `prefix` unless it is empty. */
  readonly bucketUrl: string;
  readonly prefix: string;
}

export interface S3Keys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

/** A prefix in a bucket, and how to reach it. */
export interface S3Location extends S3Place {
  /** `s3://bucket/prefix/`, which names the store whatever its endpoint. */
  readonly name: string;
  readonly bucket: string;
  /** The endpoint, if its host or path names the bucket, so that it may be the URL of the bucket itself. */
  readonly endpointAsBucketUrl: string | undefined;
  readonly region: string;
  /** Those in the environment. Without them, AWS's providers look elsewhere. */
  readonly keys: S3Keys | undefined;
  /** The headers of each upload that ask for server-side encryption. */
  readonly encryption: Readonly<Record<string, string>>;
  /** Certificates to trust beside the public ones. */
  readonly ca: readonly string[] | undefined;
}

const PARAMETERS = ['endpoint', 'region', 'addressing', 'sse', 'kms-key', 'ca'];
const ENCRYPTIONS = ['AES256', 'aws:kms', 'aws:kms:dsse'];
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
const EXAMPLE = 'Example: s3://bucket/reeve?region=eu-west-1, or s3://bucket/reeve?endpoint=https://s3.example.com.';

/**
 * No message quotes the URL, in case it holds a secret.
 *
 * @param option names the URL in messages
 * @throws HistoryError `blob_store_unusable`
 */
export function parseS3Location(url: string, env: NodeJS.ProcessEnv, option = '--blobs'): S3Location {
  const [, bucket, path = '', search] =
    /^s3:\/\/([\w.-]+)((?:\/[\w=-][\w.=-]*)*)\/?(?:\?(.*))?$/.exec(url.trim()) ?? [];
  if (bucket === undefined)
    throw invalid(`${option} must be s3://BUCKET/PREFIX, with only letters, digits and "._=-/"`);
  const query = new URLSearchParams(search);
  const unknown = [...query.keys()].find((name) => !PARAMETERS.includes(name));
  if (unknown !== undefined)
    throw invalid(`${option} has the unknown parameter "${unknown.slice(0, 50)}"`, `Use ${PARAMETERS.join(', ')}.`);
  const repeated = PARAMETERS.find((name) => new Set(query.getAll(name)).size > 1);
  if (repeated !== undefined) throw invalid(`${option} has the parameter "${repeated}" twice`, 'Remove one.');
  const region = query.get('region') || env.AWS_REGION || env.AWS_DEFAULT_REGION || 'us-east-1';
  const custom = query.get('endpoint') || env.AWS_ENDPOINT_URL_S3 || env.AWS_ENDPOINT_URL;
  const endpoint = (custom || `https://s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`).replace(
    /\/+$/,
    '',
  );
  if (!/^https?:\/\/[^@?#]+$/.test(endpoint) || !URL.canParse(endpoint))
    throw invalid('The S3 endpoint must be an http or https URL');
  // Amazon's wildcard certificate does not cover a bucket name with a dot.
  const addressing = query.get('addressing') ?? (custom || /[^a-z\d-]/.test(bucket) ? 'path' : 'virtual');
  if (addressing !== 'path' && addressing !== 'virtual')
    throw invalid(`The addressing of ${option} must be "path" or "virtual"`);
  const bucketUrl = addressing === 'path' ? `${endpoint}/${bucket}/` : `${endpoint.replace('://', `://${bucket}.`)}/`;
  if (!URL.canParse(bucketUrl))
    throw invalid(`The virtual addressing of ${option} needs an endpoint with a host name`, 'Use addressing=path.');
  const { hostname, pathname } = new URL(endpoint);
  const namesBucket = Boolean(custom) && (pathname.endsWith(`/${bucket}`) || hostname.startsWith(`${bucket}.`));
  return {
    name: `s3://${bucket}${path}/`,
    bucket,
    bucketUrl,
    endpointAsBucketUrl: namesBucket ? `${endpoint}/` : undefined,
    prefix: `${path}/`.slice(1),
    region,
    keys: readKeys(env),
    encryption: toEncryptionHeaders(query, option),
    ca: readCa(query.get('ca') ?? (env.AWS_CA_BUNDLE || undefined), env),
  };
}

/** A Secret that was made from a file often ends with a line break. */
function readKeys(env: NodeJS.ProcessEnv): S3Keys | undefined {
  const [accessKeyId, secretAccessKey, sessionToken] = [
    env.AWS_ACCESS_KEY_ID,
    env.AWS_SECRET_ACCESS_KEY,
    env.AWS_SESSION_TOKEN,
  ].map((value) => value?.trim());
  if (accessKeyId && secretAccessKey) return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
  if (!accessKeyId && !secretAccessKey) return undefined;
  throw invalid(
    `${accessKeyId ? 'AWS_SECRET_ACCESS_KEY' : 'AWS_ACCESS_KEY_ID'} is not set`,
    'Set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or neither to use a role or profile.',
  );
}

function toEncryptionHeaders(query: URLSearchParams, option: string): S3Location['encryption'] {
  const key = query.get('kms-key');
  const given = query.get('sse') ?? (key === null ? undefined : 'aws:kms');
  if (given === undefined) return {};
  const sse = ENCRYPTIONS.find((one) => one.toLowerCase() === given.toLowerCase());
  if (sse === undefined) throw invalid(`The "sse" of ${option} is unknown`, `Use ${ENCRYPTIONS.join(', ')}.`);
  if (key === null) return { 'x-amz-server-side-encryption': sse };
  if (sse === 'AES256' || !/^[!-~]+$/.test(key))
    throw invalid(
      `The "kms-key" of ${option} must be the id, ARN or alias of a key, and cannot be combined with sse=AES256`,
      'Example: s3://bucket/reeve?kms-key=alias/reeve.',
    );
  return { 'x-amz-server-side-encryption': sse, 'x-amz-server-side-encryption-aws-kms-key-id': key };
}

function readCa(file: string | undefined, { NODE_EXTRA_CA_CERTS: extra }: NodeJS.ProcessEnv): string[] | undefined {
  // Add `NODE_EXTRA_CA_CERTS`, which Node.js ignores for a connection that has its own list of authorities.
  return file === undefined ? undefined : [file, ...(extra ? [extra] : [])].flatMap(readCertificates);
}

function readCertificates(file: string): string[] {
  const refuse = (reason: string) =>
    invalid(
      `Cannot use "${file.slice(0, 200)}" as the CA of S3: ${reason}`,
      'Name a file of certificates in PEM format.',
    );
  let found: string[];
  try {
    found = (readFileSync(file, 'utf8').match(CERTIFICATE) ?? []).map((pem) => new X509Certificate(pem).toString());
  } catch (error) {
    throw refuse(messageOf(error));
  }
  if (found.length === 0) throw refuse('it holds no certificate');
  return found;
}

function invalid(message: string, advice = EXAMPLE): HistoryError {
  return new HistoryError({ code: 'blob_store_unusable', advice }, message);
}
