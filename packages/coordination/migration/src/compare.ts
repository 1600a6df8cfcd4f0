import type { Coordination } from '@reeve/client';
import { type Fingerprint, fingerprintRecord, type RecordFormat } from './fingerprint.ts';
import { Scope, type ScopeOptions } from './scope.ts';
import { isEphemeral, nextSequenceNumber, type Side, walk } from './side.ts';

/** A difference between the source and the target. */
export interface Difference {
  readonly path: string;
  /** The znode is missing from or extra in the target, or its data, ACL or sequence counter differs. */
  readonly kind: 'missing' | 'extra' | 'data' | 'acl' | 'counter';
}

export interface Comparison {
  /** The number of source znodes compared, excluding ephemeral ones. */
  readonly znodes: number;
  readonly differences: readonly Difference[];
}

export interface CompareOptions extends ScopeOptions {
  readonly source: Coordination;
  readonly target: Coordination;
  readonly format: RecordFormat;
}

interface Compared extends Fingerprint {
  readonly creates: number;
}

/** Compares the trees of two servers, ignoring ephemeral znodes. @throws MigrationError or ClientError */
export async function compareTrees(options: CompareOptions): Promise<Comparison> {
  const scope = new Scope(options);
  const target = await readTree({ name: 'target', tree: options.target }, scope, options.format);
  const source = await readTree({ name: 'source', tree: options.source }, scope, options.format);
  const differences: Difference[] = [];
  for (const [path, compared] of source) {
    for (const kind of findDifferences(compared, target.get(path))) differences.push({ path, kind });
    target.delete(path);
  }
  for (const path of target.keys()) differences.push({ path, kind: 'extra' });
  return { znodes: source.size, differences };
}

async function readTree(side: Side, scope: Scope, format: RecordFormat): Promise<Map<string, Compared>> {
  const znodes = new Map<string, Compared>();
  await walk(side, scope.roots, scope, async (record) => {
    const { path, stat } = record;
    if (isEphemeral(stat)) return 'skip';
    const print = fingerprintRecord(record, format);
    // Each server maintains its own quota usage.
    const data = scope.isServerManaged(path) ? '' : print.data;
    const creates = scope.isQuota(path) ? 0 : nextSequenceNumber(stat);
    znodes.set(path, { data, acl: print.acl, creates });
    return 'descend';
  });
  return znodes;
}

function findDifferences(source: Compared, target: Compared | undefined): readonly Difference['kind'][] {
  if (target === undefined) return ['missing'];
  const kinds = ['data', 'acl', 'creates'] as const;
  return kinds.filter((kind) => source[kind] !== target[kind]).map((kind) => (kind === 'creates' ? 'counter' : kind));
}
