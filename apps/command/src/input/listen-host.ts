export { isLoopback } from '@reeve/base';

/** The help text of the one option that turns authentication off. */
export const ALLOW_ANONYMOUS = 'Give full access to everyone who can reach the coordinator, without a credential';

/** Whether a listen address means all interfaces. */
export function isWildcard(host: string): boolean {
  return ['*', '0.0.0.0', '::'].includes(host);
}
