/** The label that holds a worker's release. */
export const RELEASE_LABEL = 'release';

/** The format of a release name, for messages. */
export const RELEASE_NAME_RULE = '1 to 256 printable characters, such as "v42" or a commit hash';

const RELEASE_NAME = /^(?!\s)[^\p{Cc}\u2028\u2029]{1,256}(?<!\s)$/u;

export function isReleaseName(value: unknown): value is string {
  return typeof value === 'string' && RELEASE_NAME.test(value);
}
