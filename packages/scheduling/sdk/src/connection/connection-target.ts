import { isNamespaceName, NAMESPACE_DEFAULT, NAMESPACE_NAME_RULE, namespaceRoot } from '@reeve/tasks/namespace-name';
import { ReeveError } from '../reeve-error.ts';
import { requireText, shown } from '../submit/argument-checks.ts';

/** Where Reeve is, as far as a program says it. */
export interface ConnectionTarget {
  readonly connect?: string | undefined;
  readonly root?: string | undefined;
  readonly namespace?: string | undefined;
}

const CONNECT_DEFAULT = '127.0.0.1:2181';
const ROOT_DEFAULT = '/reeve';

/** Where Reeve is: what is given, else what the environment says, else this machine. @throws ReeveError `invalid_argument` */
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

/** Which namespace is meant: the one that is given, else that of the environment. @throws ReeveError `invalid_argument` */
export function resolveNamespace({ namespace }: ConnectionTarget): string {
  // An empty variable is one that somebody has taken back.
  const name: unknown = namespace ?? (process.env.REEVE_NAMESPACE || NAMESPACE_DEFAULT);
  if (isNamespaceName(name)) return name;
  const advice = `Use ${NAMESPACE_NAME_RULE}.`;
  throw new ReeveError({ code: 'invalid_argument', advice }, `${shown(name)} is no name of a namespace`);
}
