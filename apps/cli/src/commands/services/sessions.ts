import { type Context, requireNamespace } from '@reeve/command/context';
import { clientTls } from '@reeve/command/input/tls-files';
import { interruptible } from '@reeve/command/processes/interruptible';
import { withConnectionDiagnosis } from '@reeve/command/processes/wait-for-coordinator';
import type { Settings } from '@reeve/command/settings';
import { Sessions } from '@reeve/discovery';
import { type RawStart, startService } from '../../processes/start-service.ts';

/** The root znode of service discovery. */
export function servicesRoot({ root }: Settings): string {
  return `${root}/services`;
}

/**
 * Runs `work` with a session that is replaced when it expires, and closes the last one. With `start`, it retries the
 * first session too.
 */
export async function withSessions<T>(
  context: Context,
  work: (sessions: Sessions) => Promise<T>,
  options: { readonly sessionTimeoutMs?: number | undefined; readonly start?: RawStart } = {},
): Promise<T> {
  const [{ connect }, { openAt }] = await Promise.all([import('@reeve/client'), import('@reeve/access')]);
  const { settings, stop } = context;
  const { connect: servers, root, auth, tls } = settings;
  const { sessionTimeoutMs, start } = options;
  const client = { servers, auth, ...clientTls(tls), ...(sessionTimeoutMs !== undefined && { sessionTimeoutMs }) };
  const open = async () => {
    const opened = await openAt(root, (aclOf) => connect({ ...client, aclOf }));
    await requireNamespace(opened, settings);
    return opened;
  };
  const openSessions = () => Sessions.open(open);
  const sessions = await (start === undefined
    ? interruptible(withConnectionDiagnosis(settings, openSessions), stop)
    : startService(context, start, openSessions));
  try {
    return await work(sessions);
  } finally {
    await sessions.close();
  }
}
