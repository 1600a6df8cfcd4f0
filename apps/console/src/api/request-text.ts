import { isUtf8 } from 'node:buffer';
import { readJson } from '@reeve/base';
import { invalidArgument } from './api-error.ts';

const BYTE_ORDER_MARK = /^\uFEFF/;

/**
 * Decodes a request body or one line of it, without a byte order mark. Other encodings are rejected, because decoding
 * them as UTF-8 would store garbled text.
 *
 * @throws ApiError `invalid_argument`
 */
export function decodeUtf8(bytes: Buffer, subject: string): string {
  // JSON starts with ASCII, so UTF-16 has a zero byte among its first four, with or without a byte order mark.
  const isUtf16 = bytes.subarray(0, 4).includes(0);
  if (!isUtf16 && isUtf8(bytes)) return bytes.toString().replace(BYTE_ORDER_MARK, '');
  const advice = 'Send UTF-8. In Windows PowerShell, pass -ContentType "application/json; charset=utf-8".';
  const guess = isUtf16 ? 'UTF-16' : 'Windows-1252 or Latin-1';
  throw invalidArgument(`${subject} is not valid UTF-8. It may be ${guess}.`, advice);
}

/** Parses a request body. An empty one counts as `{}`. @throws ApiError `invalid_argument` */
export function parseJsonBody(bytes: Buffer): unknown {
  return parseJson(decodeUtf8(bytes, 'The request body') || '{}', 'The request body');
}

/** Parses JSON, rejecting numbers that would lose precision. @throws ApiError `invalid_argument` */
export function parseJson(text: string, subject: string): unknown {
  const json = readJson(text);
  if ('value' in json) return json.value;
  throw invalidArgument(`${subject} ${json.problem}`);
}
