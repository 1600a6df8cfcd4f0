import type { AgentRecord } from '@reeve/fleets';
import semver from 'semver';
import * as z from 'zod';

/** The host requirements in a release's `package.json`. Other fields are ignored. */
export interface ReleaseRequirements {
  /** A Node.js version range, such as `>=22`. */
  readonly node?: string | undefined;
  /** Such as `linux`, or `!win32`. */
  readonly os: readonly string[];
  /** Such as `x64`. */
  readonly cpu: readonly string[];
}

const list = z.union([z.string().transform((one) => [one]), z.array(z.string())]).catch([]);
const manifest = z.object({
  engines: z.object({ node: z.string().optional().catch(undefined) }).catch({}),
  os: list,
  cpu: list,
});

/** Parses the requirements. An invalid `package.json` has none. */
export function parseRequirements(packageJson: string): ReleaseRequirements | undefined {
  try {
    const { engines, os, cpu } = manifest.parse(JSON.parse(packageJson));
    return { node: engines.node, os, cpu };
  } catch {
    return undefined;
  }
}

/** Describes an unmet requirement, or returns undefined if the host can run the release. */
export function findUnmetRequirement(
  { node, os, cpu }: ReleaseRequirements,
  host: Pick<AgentRecord, 'node' | 'platform'>,
): string | undefined {
  const [system = '', ...processor] = host.platform.split('-');
  const isRange = node !== undefined && semver.validRange(node) !== null;
  if (isRange && !semver.satisfies(host.node, node, { includePrerelease: true }))
    return `has Node ${host.node}, not ${node}`;
  if (!allows(os, system)) return `runs ${system}, not ${os.join(' or ')}`;
  if (!allows(cpu, processor.join('-'))) return `has CPU ${processor.join('-')}, not ${cpu.join(' or ')}`;
  return undefined;
}

/** Follows npm: the list names allowed values, and `!` marks excluded ones. */
function allows(names: readonly string[], own: string): boolean {
  if (names.includes(`!${own}`)) return false;
  const wanted = names.filter((name) => !name.startsWith('!'));
  return wanted.length === 0 || wanted.includes('any') || wanted.includes(own);
}
