import { toListenEnvironment } from '@reeve/command/input/listen-certificate';
import { INSTRUCTIONS_VARIABLE } from '@reeve/command/processes/parent';
import { identityEnvironment } from '@reeve/command/settings';
import type { RunnerUser } from '@reeve/worker';
import type { LoadedConfig } from './config/load-config.ts';
import type { ServeConfig } from './config/schema.ts';
import { findClientTls } from './endpoints.ts';
import type { ComponentPlan } from './plan-components.ts';

/** Settings of the server, which a component gets only through its plan. */
const OWN = /^REEVE_(CONFIG|HISTORY_(DATABASE|BLOBS)|OUTBOX_DATABASE|OIDC_SECRET|HTTP_(HOST|PLAIN))$/;
/** All that a component with its own user inherits. */
const HARMLESS = /^(PATH|LANG|LANGUAGE|LC_\w+|TZ|NODE_(ENV|EXTRA_CA_CERTS)|REEVE_RELEASE)$/;

interface EnvironmentOptions extends Pick<LoadedConfig, 'config' | 'variables'> {
  readonly connect: string | undefined;
  readonly user: RunnerUser | undefined;
  readonly inherited: NodeJS.ProcessEnv;
  /** The coordinator's generated credential, if it has one. */
  readonly ownerAuth?: string | undefined;
}

/** Whether a component runs as another user than the coordinator, and so cannot read its data directory. */
export function hasOwnUser(plan: ComponentPlan, config: LoadedConfig['config']): boolean {
  return plan.user !== undefined && plan.user !== config.user;
}

/** The changes to the inherited environment for a component. It gets no secret of another. */
export function buildEnvironment(
  plan: ComponentPlan,
  { config, variables, connect, user, inherited, ownerAuth }: EnvironmentOptions,
): Readonly<Record<string, string | undefined>> {
  const isIsolated = hasOwnUser(plan, config);
  const logins = [isIsolated ? ownerAuth : undefined, plan.auth ?? config.auth].filter((one) => one !== undefined);
  const hidden = Object.keys(inherited).filter((name) =>
    isIsolated ? !HARMLESS.test(name) : OWN.test(name) || variables.has(name),
  );
  return {
    ...Object.fromEntries(hidden.map((name) => [name, undefined])),
    ...(user && { HOME: user.home, USER: user.name, LOGNAME: user.name }),
    ...identityEnvironment({ auth: [], tls: findClientTls(config) }),
    ...chooseListenCertificate(config, { isIsolated }),
    REEVE_AUTH: plan.stage === 'coordinator' || logins.length === 0 ? undefined : logins.join('\n'),
    REEVE_CONNECT: connect,
    REEVE_ROOT: config.root,
    REEVE_NAMESPACE: plan.namespace,
    REEVE_LOG_LEVEL: config.logLevel,
    [INSTRUCTIONS_VARIABLE]: JSON.stringify(plan.instructions ?? {}),
    ...plan.env,
  };
}

/** The default for serving logs and releases. A component with its own user must not read the server's key. */
function chooseListenCertificate({ tls, plain }: ServeConfig, { isIsolated }: { readonly isIsolated: boolean }) {
  if (tls?.cert !== undefined && !isIsolated) return toListenEnvironment({ listenCert: tls.cert, listenKey: tls.key });
  return plain ? toListenEnvironment({ listenPlain: true }) : {};
}
