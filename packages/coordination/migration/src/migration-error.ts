import { CodedError, codeOf, messageOf } from '@reeve/base';

/** Why a migration could not start or complete. */
export type MigrationFacts =
  | { readonly code: 'source_missing'; readonly path: string }
  | { readonly code: 'target_root_missing' }
  | { readonly code: 'target_not_empty'; readonly path: string; readonly found: string }
  | { readonly code: 'unreadable' | 'acl_masked'; readonly side: 'source' | 'target'; readonly path: string }
  | { readonly code: 'origins_differ'; readonly path: string; readonly count: number }
  | { readonly code: 'target_lost' }
  | { readonly code: 'target_refused'; readonly path: string; readonly op: string; readonly reason: string };

export class MigrationError extends CodedError<MigrationFacts> {
  constructor(facts: MigrationFacts, options?: ErrorOptions) {
    super(facts, messageFor(facts), options);
  }

  /** Converts the error of a write that the target rejected. */
  static ofWrite(error: unknown, { op, path }: { readonly op: string; readonly path: string }): MigrationError {
    const reason = codeOf(error) ?? messageOf(error);
    return new MigrationError({ code: 'target_refused', op, path, reason }, { cause: error });
  }
}

const AUTH_FLAGS = { source: '--from-auth', target: '--to-auth' } as const;
const RESUME_HINT = 'The znodes copied so far remain. Resume with --continue.';

function messageFor(facts: MigrationFacts): string {
  switch (facts.code) {
    case 'source_missing':
      return `${facts.path} does not exist at the source. Pass an existing znode with --path.`;
    case 'target_root_missing':
      return 'The chroot in --to does not exist at the target. Create that znode first.';
    case 'target_not_empty':
      return (
        `${facts.path} is not empty at the target (found ${facts.found}). Choose another target, or pass --continue ` +
        'to make it match the source, which overwrites different znodes and deletes extra ones.'
      );
    case 'unreadable':
      return (
        `No permission to read ${facts.path} at the ${facts.side}. Pass credentials that can read everything, such as the ` +
        `superuser's, with ${AUTH_FLAGS[facts.side]}. ${RESUME_HINT}`
      );
    case 'acl_masked':
      return (
        `The ${facts.side} masks the digests in the ACL of ${facts.path}. Pass credentials with admin ` +
        `permission on everything, such as the superuser's, with ${AUTH_FLAGS[facts.side]}. ${RESUME_HINT}`
      );
    case 'origins_differ':
      return (
        `${facts.count} source znodes, such as ${facts.path}, do not match the files in --from-data-dir. Use the data ` +
        `directory of the server in --from, and pass its log directory with --from-log-dir. ${RESUME_HINT}`
      );
    case 'target_lost':
      return `The connection to the target was lost, and the outcome of the last writes is unknown. ${RESUME_HINT}`;
    case 'target_refused':
      return `The target rejected the ${facts.op} of ${facts.path} (${facts.reason})${ADVICE[facts.reason] ?? ''}. ${RESUME_HINT}`;
  }
}

const ADVICE: Readonly<Record<string, string>> = {
  no_auth: ": pass credentials that can write everything, such as the superuser's, with --to-auth",
  node_exists: ': another client is writing to the target',
  not_empty: ': another client is writing to the target',
  no_node: ': another client is deleting znodes at the target',
  invalid_acl: ': its ACL uses a scheme that is not enabled at the target',
  unimplemented: ': TTL znodes require extendedTypesEnabled=true at the target',
  engine_unsupported: ': TTL znodes require extendedTypesEnabled=true at the target',
  quota_exceeded: ': it exceeds a quota at the target',
};
