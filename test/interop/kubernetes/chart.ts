import { execFileSync } from 'node:child_process';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseAllDocuments } from 'yaml';

export const CHART = fileURLToPath(new URL('../../../deploy/helm', import.meta.url));

/** The path of helm, kubectl, etcd or kube-apiserver, as `.ci/install-peers` installs them. */
export function programPath(name: string): string {
  return join(homedir(), '.cache/reeve-kubernetes/bin', name);
}

interface Container {
  readonly image: string;
  readonly command: readonly string[];
  readonly args: readonly string[];
  readonly env: readonly {
    readonly name: string;
    readonly value?: string;
    readonly valueFrom?: { readonly secretKeyRef?: { readonly name: string; readonly key: string } };
  }[];
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[];
  readonly readinessProbe?: HttpProbe;
  readonly livenessProbe?: HttpProbe;
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
}

interface HttpProbe {
  readonly httpGet: { readonly path: string; readonly port: string };
}

export interface PodSpec {
  readonly containers: readonly [Container];
  readonly terminationGracePeriodSeconds: number;
  readonly securityContext: { readonly runAsUser: number; readonly runAsGroup: number };
  readonly volumes: readonly {
    readonly name: string;
    readonly configMap?: { readonly name: string };
    readonly secret?: { readonly secretName: string; readonly items?: readonly { readonly key: string }[] };
  }[];
}

/** The fields of Kubernetes objects that the tests read. */
export interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly annotations?: Readonly<Record<string, string>> };
  readonly data?: Readonly<Record<string, string>>;
  readonly stringData?: Readonly<Record<string, string>>;
  readonly spec?: {
    readonly replicas?: number;
    readonly serviceName?: string;
    readonly template?: { readonly spec: PodSpec };
    readonly triggers?: readonly { readonly metadata: { readonly query: string } }[];
  };
}

/** Runs helm with these values. @throws an error that includes its standard error */
export function helm(words: readonly string[], values: object): string {
  const options = { input: JSON.stringify(values), encoding: 'utf8', stdio: 'pipe' } as const;
  return execFileSync(programPath('helm'), [...words, '--values', '-'], options);
}

/** Renders the release "reeve" in the namespace "shop". By default, its credentials are in the Secret "roles". */
export function render(values: object): readonly Manifest[] {
  const text = helm(['template', 'reeve', CHART, '--namespace', 'shop'], { roles: { secretName: 'roles' }, ...values });
  return parseAllDocuments(text).flatMap((document) => (document.toJS() as Manifest | null) ?? []);
}
