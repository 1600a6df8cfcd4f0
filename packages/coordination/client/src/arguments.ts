import { validatePath, validateSequentialPath } from '@reeve/wire';
import type { CreateOptions, TransactionPart } from './coordination.ts';

type Data = Uint8Array | null | undefined;

/** Returns a description of the invalid argument, or `undefined` if the arguments are valid. */
export function validateArguments(path: string, data?: Data): string | undefined {
  const fault = validatePath(path);
  if (fault !== undefined) return `path ${JSON.stringify(path)} ${fault}`;
  return validateData(data);
}

/** Validates the arguments of `create`. Returns a description of the problem, if any. */
export function validateCreate(
  path: string,
  data: Data,
  { mode = 'persistent', ttlMs }: CreateOptions,
): string | undefined {
  const fault = mode.includes('sequential') ? validateSequentialPath(path) : validatePath(path);
  if (fault !== undefined) return `path ${JSON.stringify(path)} ${fault}`;
  const expires = mode === 'persistent_with_ttl' || mode === 'persistent_sequential_with_ttl';
  if (expires && !(ttlMs !== undefined && ttlMs > 0)) return `mode ${mode} requires a ttlMs greater than 0`;
  if (!expires && ttlMs !== undefined)
    return `ttlMs is only valid with a TTL mode, such as persistent_with_ttl; got mode ${mode}`;
  return validateData(data);
}

/** Validates one operation of a multi. Returns a description of the problem, if any. */
export function validatePart(part: TransactionPart): string | undefined {
  switch (part.op) {
    case 'create':
      return validateCreate(part.path, part.data, part);
    case 'setData':
      return validateArguments(part.path, part.data);
    case 'delete':
    case 'check':
      return validateArguments(part.path);
  }
}

// For JavaScript callers: a string would otherwise be sent as zero bytes of the same length.
function validateData(data: Data): string | undefined {
  return data === null || data === undefined || ArrayBuffer.isView(data)
    ? undefined
    : 'data must be a Uint8Array or null; convert text with Buffer.from(text)';
}
