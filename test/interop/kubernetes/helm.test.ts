import { spawnSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { CertificateAuthority, eventually, temporaryDirectory } from '@reeve/testkit';
import { parse } from 'yaml';
import { describeWith } from '../foreign-cases.ts';
import { startApiServer } from './api-server.ts';
import { CHART, helm, type Manifest, programPath, render } from './chart.ts';
import { canRunPods, LocalPods } from './local-pods.ts';

jest.setTimeout(240_000);

if (!canRunPods) process.stderr.write('SKIPPED: local pods need root and Linux, with iproute2\n');

const SECURED = {
  tls: { secretName: 'tls' },
  history: { plain: true },
  roles: { secretName: 'roles' },
  master: { replicas: 1, args: ['--retain', '2s'] },
  console: { replicas: 1 },
  workers: { mail: { handlers: ['/app/handlers.ts'], queues: ['mail.out'], replicas: 1, drainSeconds: 120 } },
};
const ON_POSTGRES = { ...SECURED, history: { databaseSecretName: 'database', tlsSecretName: 'history-tls' } };
const AUTOSCALED = {
  prometheus: { url: 'http://prometheus:9090' },
  workers: { mail: { handlers: ['handlers.js'], queues: ['mail.out'], autoscaling: { enabled: true } } },
};
const HANDLERS = `
export const greet = (name: string) => \`hello \${name} from user \${process.getuid()}\`;
export const parent = async (name: string, { submit }) => (await submit('greet', name, { queue: 'mail.out' })).result();`;

/** The password has characters that JAAS files and shells treat specially. */
const toLogin = (role: string) => `digest:${role}:a-long-"secret":with-$igns\\`;

const find = (manifests: readonly Manifest[], kind: string, name: string) =>
  manifests.find((one) => one.kind === kind && one.metadata.name === name);

describeWith('the Helm chart', programPath('helm'))('the Helm chart', () => {
  test('passes helm lint, and has the version of the package', () => {
    expect(helm(['lint', '--strict', CHART], { ...SECURED, ...AUTOSCALED })).toContain('0 chart(s) failed');
    const { version } = JSON.parse(readFileSync(join(CHART, '../../package.json'), 'utf8')) as { version: string };
    expect(parse(readFileSync(join(CHART, 'Chart.yaml'), 'utf8'))).toMatchObject({ version, appVersion: version });
  });

  test.each([
    [{ roles: {} }, /roles.secretName.*allowAnonymous: true/],
    [{ workers: { mail: { handler: ['a.js'] } } }, /handler/],
    [{ workers: { mail: { replicas: 1 } } }, /workers.mail has nothing to run/],
    [{ coordinator: { storage: { szie: '1Gi' } } }, /szie/],
    [{ prometheus: { podMonitor: { enable: true } } }, /'enable'/],
    [{ master: { image: { tags: '1' } } }, /tags/],
    [{ coordinator: { replicas: 2 } }, /coordinator\/replicas/],
    [{ tls: { secretName: 'tls' } }, /history.tlsSecretName, or history.plain/],
    [{ tls: { logsSecretName: 'logs' } }, /requires tls.secretName/],
    [{ history: { tlsSecretName: 'history' } }, /requires tls.secretName/],
    [{ history: { blobs: { caSecretName: 'ca' } } }, /require history.blobs.url/],
    [
      { history: { serviceAccountName: 'own', serviceAccountAnnotations: { a: 'b' } } },
      /Remove history.serviceAccountName/,
    ],
    [{ image: { tag: 1.1 } }, /Put it in quotes/],
    [{ ...AUTOSCALED, pod: { env: [{ name: 'REEVE_NAMESPACE', valueFrom: {} }] } }, /as a plain value/],
    [{ workers: AUTOSCALED.workers }, /requires prometheus.url/],
  ])('refuses the values %j', (values, message) => {
    expect(() => render(values)).toThrow(message);
  });

  test('renders the same manifests each time, also as a dependency with a condition', () => {
    const parent = temporaryDirectory();
    cpSync(CHART, join(parent, 'charts/reeve'), { recursive: true });
    const dependencies = [{ name: 'reeve', version: '*', condition: 'reeve.enabled' }];
    writeFileSync(
      join(parent, 'Chart.yaml'),
      JSON.stringify({ apiVersion: 'v2', name: 'shop', version: '1.0.0', dependencies }),
    );
    const renderParent = () => helm(['template', 'shop', parent], { reeve: { enabled: true, allowAnonymous: true } });
    const first = renderParent();
    expect(first).toContain('image: "localhost/reeve:');
    expect(renderParent()).toBe(first);
  });

  test('adds up the variables of all levels, and renders numbers as typed', () => {
    const toEnv = (values: object) => Object.entries(values).map(([name, value]) => ({ name, value }));
    const manifests = render({
      ...AUTOSCALED,
      image: { repository: 'shop', tag: 20261227 },
      pod: { env: toEnv({ REEVE_NAMESPACE: 'billing', LEVEL: 'pod' }) },
      workerDefaults: { env: toEnv({ LIMIT: 5_000_000 }), args: ['--memory', 1_000_000] },
      workers: { mail: { ...AUTOSCALED.workers.mail, env: toEnv({ LEVEL: 'mail' }) } },
    });
    const { image, env, args } =
      find(manifests, 'Deployment', 'reeve-worker-mail')?.spec?.template?.spec.containers[0] ?? {};
    expect([image, args?.at(-1)]).toEqual(['shop:20261227', '1000000']);
    expect(env?.slice(-3)).toEqual(toEnv({ REEVE_NAMESPACE: 'billing', LIMIT: '5000000', LEVEL: 'mail' }));
    expect(find(manifests, 'ScaledObject', 'reeve-worker-mail')?.spec?.triggers?.[0]?.metadata.query).toContain(
      'reeve_namespace="billing"',
    );
  });

  test('scrapes history over TLS, under the name in its certificate', () => {
    const manifests = render({ ...ON_POSTGRES, prometheus: { podMonitor: { enabled: true } } });
    const [{ args = [], ports = [] } = {}] =
      find(manifests, 'Deployment', 'reeve-history')?.spec?.template?.spec.containers ?? [];
    const tlsConfig = {
      serverName: args[args.indexOf('--advertise') + 1],
      ca: { secret: { name: 'tls', key: 'ca.crt' } },
    };
    expect(find(manifests, 'PodMonitor', 'reeve-metrics')?.spec).toMatchObject({
      podMetricsEndpoints: [{ port: 'metrics' }, { port: ports[0]?.name, scheme: 'https', tlsConfig }],
    });
  });

  test('lets a node drain evict every unhealthy pod but a coordinator', () => {
    const budgets = render(ON_POSTGRES).filter(({ kind }) => kind === 'PodDisruptionBudget');
    const strict = budgets.filter(
      ({ spec }) => !JSON.stringify(spec).includes('"unhealthyPodEvictionPolicy":"AlwaysAllow"'),
    );
    expect([budgets.length, strict.map(({ metadata }) => metadata.name)]).toEqual([5, ['reeve-coordinator']]);
  });

  test.each([
    [{}, ['1024']],
    [{ resources: { requests: { memory: '1.5Gi' } } }, ['1536']],
    [{ resources: { requests: { memory: '4G' } } }, ['3814']],
    [{ resources: { requests: { memory: 2 ** 31 } } }, ['2048']],
    [{ resources: { requests: { memory: '128Mi' } } }, ['512']],
    [{ resources: null }, ['1024']],
    [{ resources: { limits: { memory: '8Gi' } } }, []],
    [{ config: { memoryLimitInMb: 3000 } }, ['3000']],
  ])('gives coordinators with %j the memory limit %j, which kills none', (coordinator, expected) => {
    const manifests = render({ coordinator });
    const zooCfg = JSON.stringify(find(manifests, 'ConfigMap', 'reeve-coordinator'));
    expect(Array.from(zooCfg.matchAll(/memoryLimitInMb=(\d+)/g), ([, limit]) => limit)).toEqual(expected);
    const hasHardLimit = JSON.stringify(find(manifests, 'StatefulSet', 'reeve-coordinator')).includes('"limits"');
    expect(hasHardLimit).toBe(expected.length === 0);
  });

  test.each([
    [{}, ['login.config', 'ensembleSecretFile'], ['operator', 'master', 'worker', 'submitter', 'ensemble']],
    [
      { tls: { secretName: 'tls' }, history: { plain: true } },
      ['login.config', 'sslQuorum'],
      ['operator', 'master', 'worker', 'submitter'],
    ],
    [{ roles: {}, allowAnonymous: true }, ['allowAnonymous'], []],
  ])('closes the ports of coordinators with %j by %j', (values, settings, keys) => {
    const manifests = render(values);
    const zooCfg = find(manifests, 'ConfigMap', 'reeve-coordinator')?.data?.['zoo.cfg'];
    expect(zooCfg?.match(/login\.config|ensembleSecretFile|sslQuorum|allowAnonymous/g)).toEqual(settings);
    const { env = [] } = find(manifests, 'StatefulSet', 'reeve-coordinator')?.spec?.template?.spec.containers[0] ?? {};
    expect(env.flatMap(({ valueFrom }) => valueFrom?.secretKeyRef?.key ?? [])).toEqual(keys);
  });

  test('replaces the coordinators with an existing ZooKeeper', () => {
    const manifests = render({ zookeeper: 'zk:2181' });
    expect(manifests.filter(({ metadata }) => metadata.name.includes('coordinator'))).toEqual([]);
    const { env } = find(manifests, 'Deployment', 'reeve-master')?.spec?.template?.spec.containers[0] ?? {};
    expect(env).toContainEqual({ name: 'REEVE_CONNECT', value: 'zk:2181' });
  });

  test('runs two history pods with the PostgreSQL URL from a Secret, or none when it is disabled', () => {
    const manifests = render(ON_POSTGRES);
    expect(find(manifests, 'StatefulSet', 'reeve-history')).toBeUndefined();
    const { replicas, template } = find(manifests, 'Deployment', 'reeve-history')?.spec ?? {};
    const valueFrom = { secretKeyRef: { name: 'database', key: 'url' } };
    expect(replicas).toBe(2);
    expect(template?.spec.containers[0].env).toContainEqual({ name: 'REEVE_HISTORY_DATABASE', valueFrom });
    expect(template?.spec.containers[0].env).toContainEqual({ name: 'REEVE_HISTORY_PROCESSES', value: '2' });
    expect(template?.spec.containers[0].args.join(' ')).toContain(
      '--advertise reeve-history.shop.svc.cluster.local --cert',
    );
    const disabled = render({ history: { enabled: false } });
    expect(disabled.filter(({ metadata }) => metadata.name.includes('history'))).toEqual([]);
  });

  test('gives history access to S3 through a service account or through keys', () => {
    const annotations = { 'eks.amazonaws.com/role-arn': 'arn:aws:iam::1:role/reeve' };
    const findPod = (manifests: readonly Manifest[]) =>
      find(manifests, 'StatefulSet', 'reeve-history')?.spec?.template?.spec;
    const listVariables = (manifests: readonly Manifest[]) =>
      findPod(manifests)?.containers[0].env.flatMap(({ name }) => (name.startsWith('AWS_') ? name : []));
    const withRole = render({
      history: { blobs: { url: 's3://shop', caSecretName: 'ca' }, serviceAccountAnnotations: annotations },
    });
    expect(find(withRole, 'ServiceAccount', 'reeve-history')?.metadata).toMatchObject({ annotations });
    expect(findPod(withRole)).toMatchObject({ serviceAccountName: 'reeve-history' });
    expect(findPod(withRole)?.volumes.map(({ secret }) => secret?.secretName)).toContain('ca');
    expect(listVariables(withRole)).toEqual(['AWS_CA_BUNDLE']);
    const withKeys = render({ history: { blobs: { url: 's3://shop', secretName: 'keys' } } });
    expect(listVariables(withKeys)).toEqual(['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY']);
  });

  test('gives the certificate for task logs to workers and consoles only', () => {
    const manifests = render({ ...SECURED, tls: { secretName: 'tls', logsSecretName: 'logs' } });
    const hasCertificate = (name: string) => {
      const { spec } = find(manifests, 'Deployment', `reeve-${name}`)?.spec?.template ?? {};
      const isMounted = spec?.volumes.some(({ secret }) => secret?.secretName === 'logs');
      return [isMounted, spec?.containers[0].env.some(({ name }) => name === 'REEVE_LISTEN_CERT')];
    };
    expect(['worker-mail', 'console', 'master'].flatMap(hasCertificate)).toEqual([
      true,
      true,
      true,
      true,
      false,
      false,
    ]);
  });

  test('gives workers a grace period that covers their drain time', () => {
    const { spec } = find(render(SECURED), 'Deployment', 'reeve-worker-mail')?.spec?.template ?? {};
    expect(spec?.containers[0].args.join(' ')).toContain('--drain 120s');
    expect(spec?.terminationGracePeriodSeconds).toBe(3_615);
  });

  test('scales on running tasks and those that lack a worker, and has no value without a primary', () => {
    const manifests = render(AUTOSCALED);
    expect(find(manifests, 'Deployment', 'reeve-worker-mail')?.spec).not.toHaveProperty('replicas');
    const expr = find(manifests, 'ScaledObject', 'reeve-worker-mail')?.spec?.triggers?.[0]?.metadata.query;
    const series = (name: string, labels: string, values: string) => ({
      series: `${name}{namespace="shop",app_kubernetes_io_instance="reeve",reeve_namespace="default",${labels}}`,
      values,
    });
    const input_series = [
      series('reeve_primary', '', '1 1 0'),
      series('reeve_queue_slots_needed', 'queue="mail.out"', '_ 11 stale'),
      series('reeve_queue_slots_needed', 'queue="mail-out"', '100 100 stale'),
      series('reeve_tasks_blocked', 'queue="mail.out",reason="slots_busy"', '_ 7 stale'),
      series('reeve_tasks_blocked', 'queue="mail.out",reason="key_limited"', '50 50 stale'),
      series('reeve_tasks_blocked', 'queue="mail.out",reason="handler_not_loaded"', '_ 30 stale'),
      series('reeve_tasks_blocked', 'queue="mail.out",reason="commands_not_run"', '9 9 stale'),
    ];
    const promql_expr_test = [[0], [12], []].map((values, minute) => ({
      expr,
      eval_time: `${minute}m`,
      exp_samples: values.map((value) => ({ value })),
    }));
    const file = join(temporaryDirectory(), 'query.json');
    writeFileSync(file, JSON.stringify({ tests: [{ interval: '1m', input_series, promql_expr_test }] }));
    expect(spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' })).toMatchObject({
      status: 0,
      stderr: '',
    });
  });

  test('is accepted by a kube-apiserver that enforces the restricted Pod Security Standard', async () => {
    const kubectl = await startApiServer();
    const labels = { 'pod-security.kubernetes.io/warn': 'restricted' };
    const apply = (items: readonly object[]) =>
      kubectl(['apply', '--validate=strict', '--warnings-as-errors', '-f', '-'], {
        apiVersion: 'v1',
        kind: 'List',
        items,
      });
    const manifests = render(SECURED);
    const applied = await apply([
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', labels } },
      ...manifests,
    ]);
    expect(applied).toMatchObject({ code: 0 });
    expect(applied.output.match(/ created$/gm)).toHaveLength(manifests.length + 1);
    expect(await apply([find(render(ON_POSTGRES), 'Deployment', 'reeve-history') as Manifest])).toMatchObject({
      code: 0,
    });
    const asRoot = find(render({ pod: { securityContext: { runAsUser: 0 } } }), 'Deployment', 'reeve-master');
    expect(await apply([asRoot as Manifest])).toMatchObject({
      code: 1,
      output: expect.stringContaining('PodSecurity'),
    });
  });

  (canRunPods ? describe : describe.skip)('as local processes with TLS and roles', () => {
    let pods: LocalPods;
    let beforeHook: { readonly printed: string };
    const submit = (...words: readonly string[]) =>
      pods.exec('reeve-console-0', 'reeve', 'submit', ...words, '--queue', 'mail.out', '--payload', '"Ada"', '--wait');

    beforeAll(async () => {
      const authority = new CertificateAuthority();
      const { both } = authority.issue({
        subject: '/CN=reeve',
        hosts: 'DNS:*.reeve-coordinator.shop.svc.cluster.local',
      });
      const read = (file: string) => readFileSync(file, 'utf8');
      const secret = (name: string, stringData: Record<string, string>) => ({
        kind: 'Secret',
        metadata: { name },
        stringData,
      });
      const roles = ['operator', 'master', 'worker', 'submitter'].map((role) => [role, toLogin(role)]);
      const secrets = [
        secret('tls', { 'ca.crt': read(authority.cert), 'tls-combined.pem': read(both) }),
        secret('roles', Object.fromEntries(roles)),
      ];
      pods = new LocalPods([...render(SECURED), ...secrets], { 'handlers.ts': HANDLERS });
      await pods.start();
      beforeHook = await pods.exec('reeve-console-0', 'reeve', 'access', 'check', toLogin('worker'), '--json');
      expect(await pods.exec('reeve-roles-0')).toMatchObject({ code: 0 });
    });

    test('has its roles in effect once the pods are ready, before the hook has run', () => {
      expect(JSON.parse(beforeHook.printed)).toMatchObject({
        state: 'in effect',
        roles: ['worker', 'submitter'],
        open: 0,
      });
    });

    test('runs a task with a child as a non-root user, and refuses a client without credentials', async () => {
      expect(await submit('parent')).toMatchObject({ code: 0, printed: '"hello Ada from user 1000"\n' });
      const anonymous = await pods.exec(
        'reeve-console-0',
        'env',
        '-u',
        'REEVE_AUTH',
        'reeve',
        'znode',
        'create',
        '/own',
      );
      expect(anonymous.code).toBe(5);
    });

    test('finds a task in history after retention has deleted it', async () => {
      const list = () => pods.exec('reeve-console-0', 'reeve', 'tasks', 'list', '--json');
      const findArchived = async () =>
        (await list()).printed.split('\n').find((line) => line.includes('"archived":true'));
      const line = await eventually(findArchived, { what: 'a task is archived', deadlineMs: 60_000 });
      expect(JSON.parse(`${line}`)).toMatchObject({ status: { result: 'hello Ada from user 1000' } });
    });

    test('makes pods without a quorum unready but alive, and recovers from its volumes', async () => {
      for (const ordinal of [1, 2]) expect(await pods.stopContainer(`reeve-coordinator-${ordinal}`)).toBe(0);
      for (const name of ['reeve-coordinator-0', 'reeve-master-0', 'reeve-worker-mail-0', 'reeve-console-0']) {
        const isUnready = async () => (await pods.probe(name, 'readinessProbe')) === 503;
        await eventually(isUnready, { what: `${name} is unready`, deadlineMs: 60_000 });
        expect([name, await pods.probe(name, 'livenessProbe')]).toEqual([name, 200]);
      }
      for (const ordinal of [1, 2]) await pods.startContainer(`reeve-coordinator-${ordinal}`);
      for (const ordinal of [0, 1, 2]) await pods.waitUntilReady(`reeve-coordinator-${ordinal}`);
      expect(await submit('greet')).toMatchObject({ code: 0 });
    });

    test('stops its clients gracefully on SIGTERM', async () => {
      for (const name of ['worker-mail', 'console', 'history', 'master'])
        expect(await pods.stopContainer(`reeve-${name}-0`)).toBe(0);
    });
  });
});
