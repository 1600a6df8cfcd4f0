import { Sessions } from '@reeve/discovery';
import { type Context, requireNamespace } from '../../context.ts';
import { clientTls } from '../../input/tls-files.ts';
import { interruptible } from '../../processes/interruptible.ts';
import { withConnectionDiagnosis } from '../../processes/wait-for-coordinator.ts';
import type { Settings } from '../../settings.ts';

/** The root znode of service discovery. */
export function servicesRoot({ root }: Settings): string {
  return `${root}/services`;
}

/** Runs `work` with a session that is replaced when it expires, and closes the last one. */
export async function withSessions<T>(
  { settings, stop }: Context,
  work: (sessions: Sessions) => Promise<T>,
  options: { readonly sessionTimeoutMs?: number | undefined } = {},
): Promise<T> {
  const [{ connect }, { openAt }] = await Promise.all([import('@reeve/client'), import('@reeve/access')]);
  const { connect: servers, root, auth, tls } = settings;
  const { sessionTimeoutMs } = options;
  const client = { servers, auth, ...clientTls(tls), ...(sessionTimeoutMs !== undefined && { sessionTimeoutMs }) };
  const open = async () => {
    const opened = await openAt(root, (aclOf) => connect({ ...client, aclOf }));
    await requireNamespace(opened, settings);
    return opened;
  };
  const opening = withConnectionDiagnosis(settings, () => Sessions.open(open));
  const sessions = await interruptible(opening, stop);
  try {
    return await work(sessions);
  } finally {
    await sessions.close();
  }
}
