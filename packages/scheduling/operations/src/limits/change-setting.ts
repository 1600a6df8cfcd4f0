/* What the classes that manage limits have in common. */

import type { Coordination } from '@reeve/client';
import { type AuditedCall, audited } from '@reeve/sdk-core/audit/audited';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import { runIn, type Session } from '@reeve/sdk-core/connection/session-access';
import type { AuthoredChange } from '@reeve/sdk-core/settings/queue-changes';
import { requireText } from '@reeve/sdk-core/submit/argument-checks';
import type { Layout } from '@reeve/tasks';

/** Options for changing a setting. */
export interface SettingOptions extends CallOptions {
  /** The author, for the configuration history and the audit log. Default: `sdk`. */
  readonly by?: string | undefined;
}

/** Changes a setting, and records that in the audit log. `work` gets the author with the options of its requests. */
export function changeSetting<Result>(
  session: Session,
  { options, ...call }: AuditedCall<NoInfer<Result>> & { readonly options: SettingOptions },
  work: (client: Coordination, layout: Layout, change: AuthoredChange) => Promise<Result>,
): Promise<Result> {
  const { by } = options;
  requireText(by, 'by');
  return audited(session, { ...call, by }, () =>
    runIn(session, (client, layout, request) => work(client, layout, { ...request, by: by ?? 'sdk' }), options),
  );
}

/** Returns the kind and the name in a subject such as `{ queue: 'mail' }`, unless it has none or several. */
export function parseSubject(subject: object): { readonly kind: string; readonly name: string } | undefined {
  const given = Object.entries(typeof subject === 'object' ? { ...subject } : {}).filter(
    ([, name]) => name !== undefined,
  );
  return given.length === 1 ? given.map(([kind, name]) => ({ kind, name: name as string }))[0] : undefined;
}
