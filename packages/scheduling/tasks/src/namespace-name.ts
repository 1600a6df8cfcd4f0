/** The namespace that is the root itself: it is always there. */
export const NAMESPACE_DEFAULT = 'default';

/** What a namespace may be called. */
export const NAMESPACE_NAME = /^(?!\.{1,2}$)[A-Za-z0-9._-]{1,64}$/;

/** The same in words, for messages. */
export const NAMESPACE_NAME_RULE = 'letters, digits, ".", "_" and "-", at most 64';

/** A namespace of a platform. */
export interface NamespaceLocation {
  /** The root of the platform, such as `/reeve`. */
  readonly root: string;
  readonly namespace: string;
}

/** Whether a namespace may be called so. */
export function isNamespaceName(name: unknown): name is string {
  return typeof name === 'string' && NAMESPACE_NAME.test(name);
}

/** The folder of all namespaces but the default one. */
export function namespacesFolder(root: string): string {
  return `${root}/namespaces`;
}

/** The znode under which a namespace lives: a root like that of the platform. */
export function namespaceRoot({ root, namespace }: NamespaceLocation): string {
  return namespace === NAMESPACE_DEFAULT ? root : `${namespacesFolder(root)}/${namespace}`;
}

/** Which namespace a root would be, by its path alone; undefined for all other roots. */
export function namespaceAt(path: string): NamespaceLocation | undefined {
  const [, root, namespace] = /^(\/.+)\/namespaces\/([^/]+)$/.exec(path) ?? [];
  return root === undefined || namespace === undefined ? undefined : { root, namespace };
}
