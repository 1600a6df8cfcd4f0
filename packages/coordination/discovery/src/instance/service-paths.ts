import { invalidInstance } from '../discovery-error.ts';

/** The default root znode of services, also used by the `reeve` command. */
export const DEFAULT_SERVICES_ROOT = '/reeve/services';

/**
 * Returns the path of a service's znode.
 *
 * @throws DiscoveryError `invalid_instance` if the name is invalid
 */
export function servicePath(root: string, service: string): string {
  return `${root}/${checkedName('service', service)}`;
}

/** Checks that `name` is a valid znode name and returns it. */
export function checkedName(what: 'service' | 'instance', name: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: the protocol forbids them in paths.
  if (/^[^/\u0000-\u001f\u007f-\u009f\ud800-\uf8ff\ufff0-\uffff]+$/.test(name) && !/^\.{1,2}$/.test(name)) return name;
  throw invalidInstance(
    `Invalid ${what} name ${JSON.stringify(name.slice(0, 200))}. Use one path segment without "/" or control characters, such as "api".`,
  );
}
