import { HistoryError } from '../history-error.ts';

/** A prefix in a bucket, and how to reach it. */
export interface S3Location {
  /** `s3://bucket/prefix/`, which names the store whatever its endpoint. */
  readonly name: string;
  /** Ends with a slash, as does `prefix` unless it is empty. */
  readonly bucketUrl: string;
  readonly prefix: string;
  readonly region: string;
  readonly credentials: {
    readonly accessKeyId: string;
    readonly secretAccessKey: string;
    readonly sessionToken?: string;
  };
}

const PARAMETERS = ['endpoint', 'region', 'addressing'];
const EXAMPLE = 'Example: s3://bucket/reeve?region=eu-west-1, or s3://bucket/reeve?endpoint=https://s3.example.com.';

/** No message quotes the URL, in case it holds a secret. @throws HistoryError `blob_store_unusable` */
export function parseS3Location(url: string, env: NodeJS.ProcessEnv): S3Location {
  const [, bucket, path = '', search] =
    /^s3:\/\/([\w.-]+)((?:\/[\w=-][\w.=-]*)*)\/?(?:\?(.*))?$/.exec(url.trim()) ?? [];
  if (bucket === undefined) throw invalid('--blobs must be s3://BUCKET/PREFIX, with only letters, digits and "._=-/"');
  const query = new URLSearchParams(search);
  const unknown = [...query.keys()].find((name) => !PARAMETERS.includes(name));
  if (unknown !== undefined)
    throw invalid(`--blobs has the unknown parameter "${unknown.slice(0, 50)}"`, `Use ${PARAMETERS.join(', ')}.`);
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
    throw invalid('The addressing of --blobs must be "path" or "virtual"');
  const [accessKeyId, secretAccessKey, sessionToken] = [
    env.AWS_ACCESS_KEY_ID,
    env.AWS_SECRET_ACCESS_KEY,
    env.AWS_SESSION_TOKEN,
  ].map((value) => value?.trim());
  if (!accessKeyId || !secretAccessKey)
    throw invalid('--blobs needs credentials', 'Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.');
  return {
    name: `s3://${bucket}${path}/`,
    bucketUrl: addressing === 'path' ? `${endpoint}/${bucket}/` : `${endpoint.replace('://', `://${bucket}.`)}/`,
    prefix: `${path}/`.slice(1),
    region,
    credentials: { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) },
  };
}

function invalid(message: string, advice = EXAMPLE): HistoryError {
  return new HistoryError({ code: 'blob_store_unusable', advice }, message);
}
