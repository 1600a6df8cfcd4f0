import { createHash, randomBytes } from 'node:crypto';
import { tryParseJson } from '@reeve/base';
import { isNamespaceName } from '@reeve/tasks/namespace-name';
import * as z from 'zod';

const FORMAT = 1;

const count = z.int().min(0);
const hash = z.string().regex(/^[0-9a-f]{64}$/);
const namespaceName = z.string().refine(isNamespaceName);
/** The concatenation of objects, each of which is named by the SHA-256 of its content. */
const file = z.object({ bytes: count, parts: z.array(hash) });

const manifestSchema = z.object({
  id: z.string(),
  /** Identifies a cluster. A restore keeps it. */
  cluster: z.string(),
  /** Orders the backups of a cluster whatever the clocks say, and also across a restore. */
  zxid: count,
  /** When the snapshot was requested, in milliseconds since the epoch. It has every write acknowledged before then. */
  at: count,
  tookMs: count,
  host: z.string(),
  /** What the backup lacks. */
  problems: z.array(z.string()),
  /** In the format of `reeve coordinator backup`. */
  coordinator: file,
  /** `index` has a `BlobLine` per line. `deleted` counts those that the cluster no longer had. */
  blobs: z.object({ count, bytes: count, deleted: count, index: file }),
  /** `namespaces` lists where the release is deployed. If it is absent, every agent gets the release. */
  releases: z.array(z.object({ digest: hash, archive: file, namespaces: z.array(namespaceName).optional() })),
  /** The namespaces other than the default one whose fleets need releases. Absent if there is none. */
  fleetNamespaces: z.array(namespaceName).optional(),
  /** Absent if the cluster has no history. Without `runs`, which has one per line, the archive was left out. */
  history: z
    .object({
      databaseId: z.string(),
      namespaces: z.array(
        z.object({
          name: namespaceName,
          cursor: z.object({ zxid: count, origin: count, runs: count, at: count }).optional(),
          lastErasure: count,
          guard: z.string().optional(),
          runs: file.extend({ count }).optional(),
          /** One entry of the audit log per line. */
          audit: file.extend({ count }).optional(),
        }),
      ),
    })
    .optional(),
});

export const blobLineSchema = z.object({
  namespace: namespaceName,
  id: z.string(),
  bytes: count,
  sha256: hash,
  use: z.enum(['live', 'archived']),
  /** Why the backup has no object for it. */
  absent: z.enum(['deleted', 'missing']).optional(),
});

export type StoredFile = z.infer<typeof file>;
/** Describes a backup, which exists from the moment that its manifest does. */
export type Manifest = z.infer<typeof manifestSchema>;
export type BlobLine = z.infer<typeof blobLineSchema>;

export type ListedBackup<Facts = Manifest> =
  | { readonly id: string; readonly state: 'complete' | 'incomplete'; readonly manifest: Facts }
  | { readonly id: string; readonly state: 'damaged'; readonly reason: string };

/** Returns an id such as `20260105-143000-9f2c`, in UTC. */
export function createBackupId(now: number): string {
  const time = new Date(now).toISOString().slice(0, 19).replaceAll(/[-:]/g, '').replace('T', '-');
  return `${time}-${randomBytes(2).toString('hex')}`;
}

export function encodeManifest(manifest: Manifest): Buffer {
  return Buffer.from(`${JSON.stringify({ format: FORMAT, sha256: toChecksum(manifest), manifest })}\n`);
}

export function decodeManifest(id: string, data: Buffer): ListedBackup {
  const damaged = (reason: string) => ({ id, state: 'damaged', reason }) as const;
  const envelope = z.object({ format: z.number(), sha256: z.string(), manifest: z.looseObject({}) });
  const stored = tryParseJson(data);
  if (!envelope.safeParse(stored).success) return damaged('its manifest is truncated or not a manifest');
  const { format, sha256, manifest: content } = stored as z.infer<typeof envelope>;
  if (format !== FORMAT) return damaged(`it has format ${format}, which needs a later version of Reeve`);
  if (toChecksum(content) !== sha256) return damaged('the checksum of its manifest does not match');
  const manifest = manifestSchema.safeParse(content).data;
  if (manifest?.id !== id) return damaged('its manifest is invalid, or was renamed');
  return { id, state: manifest.problems.length === 0 ? 'complete' : 'incomplete', manifest };
}

/** Lists the files of a backup, other than its blobs. */
export function listFiles({ coordinator, blobs, releases, history }: Manifest): readonly StoredFile[] {
  const archives = history?.namespaces.flatMap(({ runs, audit }) => [runs ?? [], audit ?? []].flat()) ?? [];
  return [coordinator, blobs.index, ...releases.map(({ archive }) => archive), ...archives];
}

/** Sorts the newest first. A damaged backup comes before the readable ones that its id says are older. */
export function sortBackups<Facts extends Pick<Manifest, 'zxid' | 'at'>>(
  backups: readonly ListedBackup<Facts>[],
): readonly ListedBackup<Facts>[] {
  const byId = (a: ListedBackup<Facts>, b: ListedBackup<Facts>) => (a.id < b.id ? 1 : -1);
  const sorted: ListedBackup<Facts>[] = backups
    .filter((backup) => backup.state !== 'damaged')
    .sort((a, b) => b.manifest.zxid - a.manifest.zxid || b.manifest.at - a.manifest.at || byId(a, b));
  for (const damaged of backups.filter(({ state }) => state === 'damaged')) {
    const at = sorted.findIndex(({ id }) => id < damaged.id);
    sorted.splice(at < 0 ? sorted.length : at, 0, damaged);
  }
  return sorted;
}

/** @param backups the newest first */
export function listManifests<Facts>(backups: readonly ListedBackup<Facts>[]): readonly Facts[] {
  return backups.flatMap((backup) => (backup.state === 'damaged' ? [] : [backup.manifest]));
}

function toChecksum(manifest: object): string {
  return createHash('sha256').update(JSON.stringify(manifest)).digest('hex');
}
