import { isReleaseName, RELEASE_LABEL, RELEASE_NAME_RULE } from '@reeve/tasks';

/** The options that name a worker's release. */
interface ReleaseOptions {
  readonly release?: string | undefined;
  readonly labels?: Readonly<Record<string, string>> | undefined;
}

/** Takes the release from `REEVE_RELEASE`, unless the options name one. An agent names the release of a fleet by its label. */
export function withReleaseVariable<T extends ReleaseOptions>(options: T, env: NodeJS.ProcessEnv = process.env): T {
  const isNamed = options.release !== undefined || Boolean(options.labels?.[RELEASE_LABEL]);
  return isNamed || !env.REEVE_RELEASE ? options : { ...options, release: env.REEVE_RELEASE };
}

/** Returns why the option `release` is invalid, if it is. */
export function findReleaseProblem({ release, labels }: ReleaseOptions): string | undefined {
  if (release === undefined) return undefined;
  const got = JSON.stringify(release).slice(0, 200);
  if (!isReleaseName(release)) return `(or REEVE_RELEASE) must be ${RELEASE_NAME_RULE}; got ${got}`;
  const label = labels?.[RELEASE_LABEL];
  if (!label || label === release) return undefined;
  return `is ${got}, but the label ${RELEASE_LABEL} is "${String(label).slice(0, 200)}". Both name the release, so remove the label`;
}
