import type { Coordination, RequestOptions } from '@reeve/client';
import { decodePrimary, type Feature, hasFeature, type Layout } from '@reeve/tasks';
import { listFolders } from './task-scan.ts';

const NAMED_MAX = 5;

/** A setting that only masters with a feature apply. */
export interface FeatureUse extends RequestOptions {
  readonly feature: Feature;
  /** The setting in the plural, such as `rate limits`. */
  readonly subject: string;
}

/** Returns a warning if a connected master, primary or standby, lacks the feature. */
export async function warnAboutOldMasters(
  client: Coordination,
  layout: Layout,
  { feature, subject, ...request }: FeatureUse,
): Promise<readonly string[]> {
  const [names = []] = await listFolders(client, [layout.masters], request);
  const parts = names.map((name) => ({ op: 'getData' as const, path: `${layout.masters}/${name}` }));
  const old = (parts.length === 0 ? [] : await client.multiRead(parts, request))
    .flatMap((found) => ('data' in found && found.data !== null ? [decodePrimary(found.data)] : []))
    .filter((record) => !hasFeature(record, feature))
    .map(({ masterId }) => masterId);
  if (old.length === 0) return [];
  const ids = old.toSorted().slice(0, NAMED_MAX).join(', ') + (old.length > NAMED_MAX ? ' and others' : '');
  return [
    old.length === 1
      ? `Master ${ids} runs an earlier release, and ignores ${subject} while it is primary. Upgrade it.`
      : `Masters ${ids} run an earlier release, and ignore ${subject} while one of them is primary. Upgrade them.`,
  ];
}
