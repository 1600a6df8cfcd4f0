import { isNamespaceName, NAMESPACE_DEFAULT, NAMESPACE_NAME_RULE, namespaceRoot } from '@reeve/tasks/namespace-name';
import { ReeveError } from '../reeve-error.ts';
import { quoteValue, requireText } from '../submit/argument-checks.ts';

/** The connection options that an application has set. */
export interface ConnectionTarget {
  readonly connect?: string | undefined;
  readonly root?: string | undefined;
  readonly namespace?: string | undefined;
}

const CONNECT_DEFAULT = '127.0.0.1:2181';
const ROOT_DEFAULT = '/reeve';

/**
 * Resolves the connect string and root from the options, the environment and the defaults. @throws ReeveError
 * `invalid_argument`
 */
export function resolveTarget(options: ConnectionTarget): { readonly connect: string; readonly root?: string } {
  requireText(options.connect, 'connect');
  requireText(options.root, 'root');
  const { REEVE_CONNECT, REEVE_ROOT } = process.env;
  const connect = options.connect ?? REEVE_CONNECT ?? CONNECT_DEFAULT;
  const root = options.root ?? REEVE_ROOT;
  const namespace = resolveNamespace(options);
  if (namespace !== NAMESPACE_DEFAULT)
    return { connect, root: namespaceRoot({ root: root ?? ROOT_DEFAULT, namespace }) };
  return { connect, ...(root === undefined ? {} : { root }) };
}

type ResolvedTarget = ReturnType<typeof resolveTarget>;

// A global symbol, because a bundler can make several copies of this module.
const TARGET = Symbol.for('reeve.target');

/** Records where a client is connected. Copies of the client and objects that inherit from it do not count. */
export function recordTarget<Client extends object>(client: Client, target: ResolvedTarget): Client {
  return Object.defineProperty(client, TARGET, { value: toKey(target) });
}

/** Whether a value is a client from `connect()`, for the same coordinators, root and namespace as these options. */
export function isConnectedTo(client: unknown, options: ConnectionTarget): boolean {
  const recorded: unknown = Object.getOwnPropertyDescriptor(Object(client), TARGET)?.value;
  return recorded !== undefined && recorded === toKey(resolveTarget(options));
}

function toKey({ connect, root = ROOT_DEFAULT }: ResolvedTarget): string {
  return `${connect} ${root}`;
}

/** Resolves the namespace from the options, the environment and the default. @throws ReeveError `invalid_argument` */
export function resolveNamespace({ namespace }: ConnectionTarget): string {
  // An empty variable counts as unset.
  const name: unknown = namespace ?? (process.env.REEVE_NAMESPACE || NAMESPACE_DEFAULT);
  if (isNamespaceName(name)) return name;
  const advice = `Use ${NAMESPACE_NAME_RULE}.`;
  throw new ReeveError({ code: 'invalid_argument', advice }, `Invalid namespace name ${quoteValue(name)}.`);
}
