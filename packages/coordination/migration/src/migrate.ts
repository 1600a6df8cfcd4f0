import type { ZnodeOrigins } from '@reeve/archive';
import { deferred } from '@reeve/base';
import type { Client, Coordination } from '@reeve/client';
import { childPath, parentPath } from '@reeve/wire';
import { catchUp } from './catch-up.ts';
import { CopiedZnodes, depth } from './copied-znodes.ts';
import { Copier, type CopyContext } from './copier.ts';
import { advanceCounters, advanceVersions, type CounterGap } from './counters.ts';
import { type Fingerprint, fingerprintRecord, type RecordFormat } from './fingerprint.ts';
import { MigrationError } from './migration-error.ts';
import { Scope, type ScopeOptions } from './scope.ts';
import { isEphemeral, readZnode, walk } from './side.ts';
import { Target, type WriteCounts } from './target.ts';

export interface MigrateOptions extends ScopeOptions {
  readonly source: Coordination & Pick<Client, 'lastZxid'>;
  readonly target: Coordination;
  readonly format: RecordFormat;
  /** `rehearse` is a dry run. */
  readonly mode: 'copy' | 'rehearse';
  /** What to do if the target is not empty. */
  readonly existing: 'refuse' | 'make_equal';
  /** Reads the znode types from the source's files. Without it, every znode is copied as persistent. */
  readonly readOrigins: (() => Promise<ZnodeOrigins>) | undefined;
  /** Maximum create-delete pairs for advancing one sequence counter. */
  readonly counterPairsMax: number;
  /** Maximum number of passes if the source keeps changing. */
  readonly passesMax: number;
  /** Called with the number of znodes just processed. */
  readonly onProgress: (count: number) => void;
}

export interface MigrationReport extends Readonly<WriteCounts> {
  readonly passes: number;
  /** `changing` if the last pass still found changes. */
  readonly outcome: 'equal' | 'changing';
  /** The number of source znodes now in the target. */
  readonly znodes: number;
  /** Ephemeral znodes are skipped, because they belong to sessions of the source. */
  readonly ephemerals: number;
  readonly containers: number;
  readonly ttls: number;
  /** Znodes created as persistent because their type at the source is unknown. */
  readonly unknownLifetimes: number;
  /** Sequence counters that still differ. */
  readonly counterGaps: readonly CounterGap[];
}

/**
 * Copies a znode tree between ZooKeeper-protocol servers, including data, ACLs, sequence counters and the
 * order of creation. Containers and
 * TTLs are preserved if the source's files are available. It repeats until a pass finds no changes. After a failure,
 * the copied znodes remain, and the migration can be resumed with `make_equal`.
 *
 * @throws MigrationError, ClientError or ArchiveError
 */
export async function migrate(options: MigrateOptions): Promise<MigrationReport> {
  const lost = deferred<never>();
  const stopListening = options.target.onSession(({ to }) => {
    // Writes in flight have an unknown outcome, so the writes that depend on them must not be sent after a reconnect.
    if (to !== 'connected') lost.reject(new MigrationError({ code: 'target_lost' }));
  });
  return Promise.race([copyTree(options), lost.promise]).finally(stopListening);
}

async function copyTree(options: MigrateOptions): Promise<MigrationReport> {
  const scope = new Scope(options);
  const target = new Target(options.target, options.mode);
  const copied = new CopiedZnodes();
  await requireRoots(options);
  const existingZnodes = await readExisting(options, scope);
  const source = { name: 'source', tree: options.source } as const;
  const readSourceZxid = () => options.source.sync('/').then(() => options.source.lastZxid);
  const context: CopyContext = { ...options, source, target, scope, copied, existingZnodes, readSourceZxid };
  const copier = new Copier(context);
  await copyAncestors(context, options);
  await firstPass(context, copier);
  const { passes, outcome, counterGaps } = await untilEqual(options, context, copier);
  const { container: containers, ttl: ttls, unknown: unknownLifetimes } = copier.lifetimes;
  const counts = { znodes: copied.count('copied'), ephemerals: copied.count('ephemeral') };
  return { ...target.counts, passes, outcome, ...counts, containers, ttls, unknownLifetimes, counterGaps };
}

async function requireRoots({ source, target, path }: MigrateOptions): Promise<void> {
  if ((await source.exists(path)) === undefined) throw new MigrationError({ code: 'source_missing', path });
  if ((await target.exists('/')) === undefined) throw new MigrationError({ code: 'target_root_missing' });
}

/** Reads the target's existing znodes. Only the roots may exist, unless `existing` is `make_equal`. */
async function readExisting(
  { target, existing, format }: MigrateOptions,
  scope: Scope,
): Promise<Map<string, Fingerprint>> {
  const existingZnodes = new Map<string, Fingerprint>();
  await walk({ name: 'target', tree: target }, scope.roots, scope, async (record) => {
    const { path, stat } = record;
    const isRoot = scope.roots.includes(path);
    if (!isRoot && existing === 'refuse') {
      throw new MigrationError({ code: 'target_not_empty', path: parentPath(path), found: path });
    }
    if (!isEphemeral(stat)) existingZnodes.set(path, fingerprintRecord(record, format));
    return 'descend';
  });
  return existingZnodes;
}

/** Creates the missing ancestors of the migrated path in the target. */
async function copyAncestors(context: CopyContext, { target, path }: MigrateOptions): Promise<void> {
  let at = '/';
  for (const name of path.split('/').slice(1, -1)) {
    at = childPath(at, name);
    const record = (await target.exists(at)) === undefined ? await readZnode(context.source, at) : undefined;
    if (record !== undefined) await context.target.create(record, { lifetime: 'persistent', ttlMs: 0 });
  }
  await context.target.settled();
}

async function firstPass(context: CopyContext, copier: Copier): Promise<void> {
  await copier.begin();
  // Copy the roots in sequence, so that quotas come last.
  for (const root of context.scope.roots) await copier.copy([root]);
  const extra = [...context.existingZnodes.keys()].filter(
    (path) => !copier.isDeferred(path) && isDeletable(path, context),
  );
  for (const path of extra.sort((a, b) => depth(b) - depth(a))) {
    await context.target.delete(path);
    context.existingZnodes.delete(path);
  }
  await copier.end();
}

function isDeletable(path: string, { scope }: CopyContext): boolean {
  return path !== '/' && path !== '/zookeeper/quota' && (scope.roots.includes(path) || scope.includes(path));
}

async function untilEqual(options: MigrateOptions, context: CopyContext, copier: Copier) {
  let passes = 1;
  let outcome: MigrationReport['outcome'] = options.mode === 'rehearse' ? 'equal' : 'changing';
  while (outcome === 'changing' && passes < options.passesMax) {
    passes += 1;
    if ((await catchUp(context, copier)) === 0) outcome = 'equal';
  }
  const side = { name: 'target', tree: options.target } as const;
  await advanceVersions(context, side);
  const counterGaps = await advanceCounters(context, side, options.counterPairsMax);
  return { passes, outcome, counterGaps };
}
