import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from '@jest/globals';
import { eventually, temporaryDirectory } from '@reeve/testkit';
import { succeedsInNamespaces, Terminal } from '../../e2e/terminal.ts';
import type { Manifest, PodSpec } from './chart.ts';

const TIMEOUT_MS = 120_000;

export const canRunPods = succeedsInNamespaces(
  'ip link add pods type bridge && ip link add pod type veth peer name eth0',
);

interface Pod {
  readonly name: string;
  readonly address: string;
  readonly spec: PodSpec;
}

const quote = (word: string) => `'${word.replaceAll("'", `'\\''`)}'`;

/** Runs the pods of rendered manifests as local processes, with their commands, variables, volumes and user. */
export class LocalPods {
  readonly #world = temporaryDirectory();
  readonly #manifests: readonly Manifest[];
  readonly #pods = new Map<string, Pod>();
  readonly #terminal: Terminal;

  /** @param files the application's files, which every pod has in /app */
  constructor(manifests: readonly Manifest[], files: Readonly<Record<string, string>>) {
    this.#manifests = manifests;
    mkdirSync(join(this.#world, 'app'));
    for (const [name, text] of Object.entries(files)) writeFileSync(join(this.#world, 'app', name), text);
    writeFileSync(join(this.#world, 'hosts'), '127.0.0.1 localhost\n');
    const checkout = fileURLToPath(new URL('../../..', import.meta.url));
    this.#terminal = new Terminal({ WORLD: this.#world, CHECKOUT: checkout, NODE: process.execPath }, TIMEOUT_MS);
  }

  /** Like `helm install --wait`: starts the pods of all workloads but the hooks, and waits until their probes succeed. */
  async start(): Promise<void> {
    await this.#type(`. ${quote(fileURLToPath(new URL('node.sh', import.meta.url)))} && create_node`);
    for (const manifest of this.#manifests) await this.#create(manifest);
    const servers = [...this.#pods.values()].filter(({ spec }) => spec.containers[0].readinessProbe !== undefined);
    for (const { name } of servers) await this.startContainer(name);
    for (const { kind, metadata } of this.#manifests) {
      if (kind !== 'Job' || metadata.annotations?.['helm.sh/hook'] !== undefined) continue;
      const succeeds = async () => (await this.exec(`${metadata.name}-0`)).code === 0;
      await eventually(succeeds, { what: `${metadata.name} succeeds`, deadlineMs: TIMEOUT_MS });
    }
    for (const { name } of servers) await this.waitUntilReady(name);
  }

  async startContainer(name: string): Promise<void> {
    const file = join(this.#world, name);
    await this.#type(`(${this.#buildCommand(name)}) >>${file}.log 2>&1 & echo $! >${file}.pid`);
  }

  /** Sends SIGTERM to the container, and returns its exit code. */
  async stopContainer(name: string): Promise<number> {
    const pid = `$(cat ${join(this.#world, name)}.pid)`;
    return (await this.#terminal.type(`kill ${pid}; wait ${pid}`)).code;
  }

  /** Runs a command in a pod, as `kubectl exec` does. Without one, it runs the container's own command. */
  async exec(name: string, ...command: readonly string[]) {
    return this.#terminal.type(`(${this.#buildCommand(name, command.length > 0 ? command : undefined)})`);
  }

  /** The HTTP status of a probe, or 0 if the connection fails. */
  async probe(name: string, kind: 'readinessProbe' | 'livenessProbe'): Promise<number> {
    const { address, spec } = this.#pods.get(name) as Pod;
    const [{ ports, [kind]: probe }] = spec.containers;
    const port = ports?.find((one) => one.name === probe?.httpGet.port)?.containerPort;
    const request = `GET ${probe?.httpGet.path} HTTP/1.0\\r\\nHost: ${address}:${port}\\r\\nConnection: close\\r\\n\\r\\n`;
    const { printed } = await this.#terminal.type(
      `(exec 3<>/dev/tcp/${address}/${port} && printf '${request}' >&3 && head -1 <&3)`,
    );
    return Number(printed.split(' ')[1] ?? 0);
  }

  async waitUntilReady(name: string): Promise<void> {
    const isReady = async () => {
      if ((await this.probe(name, 'readinessProbe')) === 200) return true;
      throw new Error(readFileSync(join(this.#world, `${name}.log`), 'utf8').slice(-2_000));
    };
    await eventually(isReady, { what: `${name} is ready`, deadlineMs: TIMEOUT_MS / 2 });
    expect([name, await this.probe(name, 'livenessProbe')]).toEqual([name, 200]);
  }

  async #create({ metadata, spec: workload }: Manifest): Promise<void> {
    const spec = workload?.template?.spec;
    if (spec === undefined) return;
    for (let ordinal = 0; ordinal < (workload?.replicas ?? 1); ordinal += 1) {
      const pod = { name: `${metadata.name}-${ordinal}`, address: `10.244.0.${this.#pods.size + 2}`, spec };
      this.#pods.set(pod.name, pod);
      const host = workload?.serviceName === undefined ? metadata.name : `${pod.name}.${workload.serviceName}`;
      appendFileSync(join(this.#world, 'hosts'), `${pod.address} ${host}.shop.svc.cluster.local\n`);
      const mounts = spec.containers[0].volumeMounts;
      for (const { name, mountPath } of mounts) this.#writeVolume(pod, name, join(this.#world, pod.name, mountPath));
      const paths = mounts.map(({ mountPath }) => mountPath).join(' ');
      await this.#type(`create_pod ${pod.name} ${pod.address} ${formatOwner(spec)} ${paths}`);
    }
  }

  #writeVolume({ spec }: Pod, name: string, directory: string): void {
    mkdirSync(directory, { recursive: true });
    const { configMap, secret } = spec.volumes.find((volume) => volume.name === name) ?? {};
    if (configMap === undefined && secret === undefined) return;
    const files = configMap
      ? this.#readData('ConfigMap', configMap.name)
      : this.#readData('Secret', secret?.secretName);
    for (const key of secret?.items?.map((item) => item.key) ?? Object.keys(files))
      writeFileSync(join(directory, key), files[key] as string);
  }

  #readData(kind: string, name: string | undefined): Readonly<Record<string, string>> {
    const { data = {}, stringData } = this.#manifests.find(
      (one) => one.kind === kind && one.metadata.name === name,
    ) as Manifest;
    if (kind === 'ConfigMap') return data;
    return stringData ?? Object.fromEntries(Object.entries(data).map(([key, value]) => [key, atob(value)]));
  }

  #buildCommand(name: string, command?: readonly string[]): string {
    const { spec, address } = this.#pods.get(name) as Pod;
    const [container] = spec.containers;
    const fields: Readonly<Record<string, string>> = { POD_NAME: name, POD_IP: address };
    const env = new Map(
      container.env.map(({ name: variable, value, valueFrom }) => {
        const secret = valueFrom?.secretKeyRef;
        return [variable, secret ? this.#readData('Secret', secret.name)[secret.key] : (value ?? fields[variable])];
      }),
    );
    // The kubelet replaces $(VARIABLE) and $$.
    const expand = (word: string) =>
      word.replaceAll(/\$\$|\$\((\w+)\)/g, (all, variable) => (all === '$$' ? '$' : (env.get(variable) ?? all)));
    const words = [
      ...[...env].map((pair) => pair.join('=')),
      ...(command ?? [...container.command, ...container.args].map(expand)),
    ];
    return `in_pod ${name} ${formatOwner(spec)} ${words.map(quote).join(' ')}`;
  }

  async #type(lines: string): Promise<void> {
    expect(await this.#terminal.type(lines)).toMatchObject({ code: 0, remarks: '' });
  }
}

function formatOwner({ securityContext }: PodSpec): string {
  return `${securityContext.runAsUser}:${securityContext.runAsGroup}`;
}
