import type { IncomingMessage } from 'node:http';
import { CodedError, codeOf, messageOf } from '@reeve/base';
import { parseXml } from './s3-xml.ts';

/** Amazon answers these with a 4xx status or with 200, although a retry can succeed. */
const TRANSIENT_CODES = ['RequestTimeout', 'OperationAborted', 'SlowDown', 'InternalError', 'KMS.ThrottlingException'];
const ADVICE: Readonly<Record<string, string>> = {
  'GET AccessDenied': 'Reading needs s3:GetObject, s3:ListBucket, and with a KMS key, kms:Decrypt.',
  'PUT AccessDenied':
    'Writing needs s3:PutObject, and with a KMS key, kms:GenerateDataKey. If the bucket requires encryption, add "sse" or "kms-key" to --blobs.',
  'DELETE AccessDenied': 'Deleting needs s3:DeleteObject.',
  RequestTimeTooSkewed: 'Correct the clock of this machine.',
  ExpiredToken: 'Renew the credentials, or use a role, whose credentials history refreshes.',
};

/** The code is that of S3, such as `NoSuchBucket`, if S3 has sent one. */
export class S3Error extends CodedError<{ readonly code: string; readonly isTransient: boolean }> {}

export function toResponseError(
  { statusCode: status = 0, headers }: IncomingMessage,
  { method, region, xml }: { readonly method: string; readonly region: string; readonly xml: string },
): S3Error {
  const { Code, Message, Region = '' } = parseXml(xml).Error ?? {};
  const code = Code || 'InvalidResponse';
  const actual = headers['x-amz-bucket-region'] ?? Region;
  const advice =
    actual === '' || actual === region
      ? (ADVICE[`${method} ${code}`] ?? ADVICE[code] ?? '')
      : `The bucket is in the region ${actual}: add region=${actual} to --blobs.`;
  const message = (Message || xml.replace(/<[^>]*>/g, ' ')).replace(/\s+/g, ' ').trim();
  return new S3Error(
    { code, isTransient: status >= 500 || status === 408 || status === 429 || TRANSIENT_CODES.includes(code) },
    `S3 answered ${method} with ${status} ${code}: ${message.slice(0, 200).replace(/\.?$/, '.')} ${advice}`.trim(),
  );
}

/** A store without AWS's key service may ignore the request for a key, and store the object without it. */
export function requireKmsEncryption(sent: Readonly<Record<string, string>>, { headers }: IncomingMessage): void {
  const name = 'x-amz-server-side-encryption';
  if (!sent[name]?.startsWith('aws:kms') || headers[name]?.includes('aws:kms')) return;
  const advice = 'Remove "sse" and "kms-key" from the URL, and give the bucket a default key.';
  throw new S3Error(
    { code: 'NotEncrypted', isTransient: false },
    `S3 did not confirm the encryption with KMS. ${advice}`,
  );
}

export function toNetworkError(cause: unknown): S3Error {
  const isUntrusted = /SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY)/.test(codeOf(cause) ?? '');
  const advice = isUntrusted ? '. For a private CA, set AWS_CA_BUNDLE, or add "ca" to --blobs.' : '';
  const message = `Cannot reach S3: ${messageOf(cause) || codeOf(cause)}${advice}`;
  return new S3Error({ code: 'Unreachable', isTransient: true }, message, { cause });
}
