import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { bracketIpv6 } from '@reeve/base';
import { refusal, usageError } from '@reeve/command/cli-error';
import { readAddedFiles, writeClusterDirectory } from './cluster-directory.ts';
import {
  AGENT_CERTIFICATE,
  AGENT_CERTIFICATE_LINE,
  type ClusterFiles,
  createAgentKeyStore,
  createKeyStore,
  createPassword,
  editFiles,
  listHosts,
  MEMBERSHIP_SETTINGS,
} from './cluster-files.ts';
import { readAuthority } from './rotate-secrets.ts';
import { findHistoryKind, SERVE_CONFIG, updateServeFiles, useAgentCertificate, usesServe } from './serve-files.ts';

const SERVER_LINES = /^server\.\d+ *=.*\n?/gm;

export interface UpdateOptions {
  /** The hosts will start from a backup, so all of them may be new. */
  readonly restore?: true | undefined;
}

/**
 * Changes the hosts of a cluster's files, and adds what an earlier `reeve init` did not generate. Remaining hosts keep
 * their ids, their secrets and the operator's edits.
 *
 * @throws CliError
 */
export async function updateCluster(
  before: ClusterFiles,
  hosts: readonly string[],
  { restore }: UpdateOptions = {},
): Promise<ClusterFiles> {
  const known = listHosts(before);
  const models = chooseModels(before, hosts);
  // Refuse a majority of new members, because with their empty data they could form a second cluster.
  if (models.size * 2 >= hosts.length && !restore) {
    throw refusal(
      `${models.size} of the ${hosts.length} hosts are new, but most must be current members`,
      `Change one host at a time; the current hosts are ${known.join()}. To restore a backup on new hosts, ` +
        (usesServe(before) ? 'run "reeve cluster restore".' : 'add --restore.'),
    );
  }
  const files = new Map(
    [...before].filter(([path]) => !known.some((host) => path.startsWith(`${host}/`) && !hosts.includes(host))),
  );
  let lastId = Math.max(...known.map((host) => Number(before.get(`${host}/myid`))));
  for (const [host, model] of models) {
    for (const [path, text] of before) {
      if (path.startsWith(`${model}/`)) files.set(`${host}${path.slice(model.length)}`, readdress(text, model, host));
    }
    lastId += 1;
    files.set(`${host}/myid`, `${lastId}\n`);
    files.set(`${host}/tls.pem`, await createKeyStore(host, readAuthority(before)));
    files.delete(`${host}/${AGENT_CERTIFICATE}`);
  }
  for (const host of hosts) await addAgentCertificate(files, host);
  const model = findModel(before, hosts);
  const after = addSuperUser(addWorkerAsSubmitter(listMembers(files, hosts, { before, model })));
  return usesServe(before) ? updateServeFiles(after, { before, models }) : after;
}

/** Writes the result of `updateCluster`. A new host also gets the files that the operator has added to its model. */
export async function writeUpdate(
  directory: string,
  { before, after }: { readonly before: ClusterFiles; readonly after: ClusterFiles },
): Promise<readonly string[]> {
  const written = await writeClusterDirectory(directory, after, before);
  for (const [host, model] of usesServe(before) ? chooseModels(before, listHosts(after)) : []) {
    const added = existsSync(join(directory, model)) ? await readAddedFiles(directory, model) : [];
    for (const [name, content] of added) await writeFile(join(directory, host, name), content, { mode: 0o600 });
  }
  return written;
}

/**
 * Maps each new host to the host whose files it starts with. Under `reeve serve` hosts differ, so a new host takes the place
 * of one that leaves, and first of one that runs history.
 */
export function chooseModels(before: ClusterFiles, hosts: readonly string[]): ReadonlyMap<string, string> {
  const known = listHosts(before);
  const lacksHistory = (host: string) => Number(findHistoryKind(before, host) === undefined);
  const leaving = usesServe(before) ? known.filter((host) => !hosts.includes(host)) : [];
  leaving.sort((a, b) => lacksHistory(a) - lacksHistory(b));
  const added = hosts.filter((host) => !known.includes(host));
  return new Map(added.map((host, at) => [host, leaving[at] ?? findModel(before, hosts)]));
}

function findModel(before: ClusterFiles, hosts: readonly string[]): string {
  const known = listHosts(before);
  return hosts.find((host) => known.includes(host)) ?? known[0] ?? '';
}

/** Replaces a host's own address in its settings. */
function readdress(text: string, from: string, to: string): string {
  return text
    .replace(`secureClientPortAddress=${from}\n`, `secureClientPortAddress=${to}\n`)
    .replace(`--host ${from} `, `--host ${to} `);
}

/** Rewrites the `server.N` lines and connect strings. New hosts get the ports of `model`. */
function listMembers(
  files: ClusterFiles,
  hosts: readonly string[],
  { before, model }: { readonly before: ClusterFiles; readonly model: string },
): ClusterFiles {
  const config = before.get(`${model}/zoo.cfg`) ?? '';
  const findLine = (host: string) => {
    const id = Number(files.get(`${host}/myid`) ?? before.get(`${host}/myid`));
    return { id, line: new RegExp(`^server\\.${id} *=.*`, 'm').exec(config)?.[0] };
  };
  const [, ports] = /(:\d+:\d+)(?::[a-z]+)?\s*(?:;.*)?$/.exec(findLine(model).line ?? '') ?? [];
  if (ports === undefined) throw usageError(`${model}/zoo.cfg has no server line for the id in ${model}/myid`);
  const lines = hosts.map((host) => {
    const { id, line = `server.${id}=${bracketIpv6(host)}${ports}` } = findLine(host);
    return `${line}\n`;
  });
  const configured = editFiles(files, /\/zoo\.cfg$/, (text) => {
    const at = Math.max(0, text.search(SERVER_LINES));
    return text.slice(0, at) + lines.join('') + text.slice(at).replaceAll(SERVER_LINES, '');
  });
  return editFiles(configured, /\.env$/, (text) =>
    text.replace(/^(REEVE_CONNECT=["']?)[^/\s"']*:(\d+)/m, (_, name: string, port: string) => {
      return name + hosts.map((host) => `${bracketIpv6(host)}:${port}`).join();
    }),
  );
}

async function addAgentCertificate(files: Map<string, string>, host: string): Promise<void> {
  const [file, env] = [`${host}/${AGENT_CERTIFICATE}`, `${host}/agent.env`];
  if (!files.has(file)) files.set(file, await createAgentKeyStore(readAuthority(files)));
  const lines = files.get(env);
  if (lines?.includes('REEVE_LISTEN_') === false) files.set(env, `${lines.trimEnd()}\n${AGENT_CERTIFICATE_LINE}`);
  if (files.has(`${host}/${SERVE_CONFIG}`)) useAgentCertificate(files, host);
}

function addWorkerAsSubmitter(files: ClusterFiles): ClusterFiles {
  // Only a directory from before `super.auth` existed lacks the worker's submitter role by default. In a newer one, the
  // operator has removed it on purpose.
  if (files.has('super.auth')) return files;
  return editFiles(files, /^roles\.json$/, (text) => {
    const roles = JSON.parse(text) as { readonly submitter?: readonly string[] };
    const submitter = [...new Set([...(roles.submitter ?? []), 'sasl:worker'])];
    return `${JSON.stringify({ ...roles, submitter }, null, 2)}\n`;
  });
}

function addSuperUser(files: ClusterFiles): ClusterFiles {
  if (files.has('super.auth')) return files;
  const [, password = createPassword()] = /\buser_super="([^"]*)"/.exec([...files.values()].join()) ?? [];
  const withUser = editFiles(files, /\/jaas\.conf$/, (text) =>
    text.includes('user_super=') ? text : text.replace(/\suser_/, ` user_super="${password}"$&`),
  );
  return editFiles(withUser, /\/zoo\.cfg$/, (text) => {
    const lines = text.trimEnd().split('\n');
    // Rename an existing `superUser` key instead of replacing it. The key may have any suffix, so that user stays a
    // super user.
    const kept = lines
      .filter((line) => !/^reconfigEnabled\b/.test(line) && !MEMBERSHIP_SETTINGS.includes(line))
      .map((line) => line.replace(/^superUser(?=\s*=)/, 'superUser.earlier'));
    return `${[...kept, ...MEMBERSHIP_SETTINGS].join('\n')}\n`;
  }).set('super.auth', `sasl:super:${password}\n`);
}
