import { createHash } from 'node:crypto';
import type { Acl } from '@reeve/client';
import type { RecordFormat } from './record-format.ts';
import type { ZnodeRecord } from './side.ts';

/** Digests of a znode's data and ACL, for comparison. */
export interface Fingerprint {
  readonly data: string;
  readonly acl: string;
}

export function fingerprintRecord({ path, data, acl }: ZnodeRecord, format: RecordFormat): Fingerprint {
  return fingerprint({ data: format.toComparable(path, data), acl });
}

export function fingerprint({ data, acl }: Pick<ZnodeRecord, 'data' | 'acl'>): Fingerprint {
  return {
    data: data === null ? 'null' : createHash('sha1').update(data).digest('base64'),
    acl: acl.map(entryText).sort().join('\n'),
  };
}

function entryText({ perms, id }: Acl): string {
  return `${perms} ${id.scheme} ${id.id}`;
}
