import { randomBytes } from 'node:crypto';
import { chunk, codeOf, eachLimited, ignoreCodes } from '@reeve/base';
import { type Acl, type Coordination, type RequestOptions, readMany, type TransactionPart } from '@reeve/client';
import { AccessError } from './access-error.ts';
import { accessPath, summaryPath } from './access-path.ts';
import { type AccessRecord, decodeAccess, encodeAccess, NO_ROLES } from './access-record.ts';
import { adviceOnRole } from './missing-role.ts';
import { readAccess } from './read-access.ts';
import { buildAcl, classifyPath, type RoleHolders } from './rights.ts';
import { maskIdentity, type Role } from './roles.ts';

const FOLDERS_PER_READ = 500;
/** Nested namespaces have their own roles. */
const NAMESPACES = 'namespaces';

/** Folders that any role may need but not every role may create. */
const FOLDERS = ['config', 'config/followers', 'services', 'queues', 'locks', 'semaphores', 'barriers', 'elections'];
/** Secrets that are replaced when an identity loses access: those of history, of the log servers, and of task tokens. */
const TOKENS = ['history/token', 'history/audit-token', 'fleet-token', 'task-token-key'];
const TOKEN_BYTES = 32;
const TRIES_MAX = 10;
const PASSES_MAX = 5;
const BATCH_SIZE = 500;
const READ = 1;
const ADMIN = 16;
/** A backup fails on any ACL that denies its caller these permissions, even that of a znode that is deleted at once. */
const ANY_BACKUP: Acl = { perms: READ | ADMIN, id: { scheme: 'world', id: 'anyone' } };

/** The progress of applying roles to a tree. */
export interface Closing {
  /** A znode counts once in each pass. */
  readonly looked: number;
  readonly changed: number;
  /** Znodes whose ACLs do not let an operator change them. They are left unchanged. */
  readonly refused?: { readonly znodes: number; readonly first: string };
}

type AclUpdate = 'changed' | 'unchanged' | 'gone' | 'refused';

export interface ApplyOptions extends RequestOptions {
  readonly onProgress?: (closing: Closing) => void;
}

/** The result of sampling a tree for open znodes. */
export interface Openness {
  readonly looked: number;
  /** Number of znodes that anyone may change. */
  readonly open: number;
  /** Whether the tree has more znodes than the limit. */
  readonly isSample: boolean;
  /** Number of znodes that the caller may not read. Neither they nor their descendants are checked. */
  readonly unreadable?: number;
}

/** Manages a namespace's access record and the ACLs of its existing znodes. */
export class AccessStore {
  readonly #client: Coordination;
  readonly #root: string;

  constructor(client: Coordination, root: string) {
    this.#client = client;
    this.#root = root;
  }

  /** A viewer gets the identities without their password hashes. */
  async read(options?: RequestOptions): Promise<AccessRecord> {
    return (await this.#find(options))?.record ?? NO_ROLES;
  }

  /**
   * Creates the root znode with these roles in effect, in one transaction. Its parent must exist.
   *
   * @throws AccessError `not_an_operator`, `scheme_unknown`
   */
  async create(roles: RoleHolders, options?: RequestOptions): Promise<'created' | 'exists'> {
    const root = this.#root;
    const record = withOperator({ roles, state: 'in effect' });
    const toCreate = (path: string, data: Buffer | null = null) =>
      ({ op: 'create', path, data, acl: buildAcl(roles, classifyPath(path.slice(root.length))) }) as const;
    const parts: readonly TransactionPart[] = [
      toCreate(root),
      // Only an operator may do this, so the caller cannot lock itself out.
      { op: 'setData', path: root, data: null },
      toCreate(accessPath(root), encodeAccess(record)),
      toCreate(summaryPath(root), encodeSummary(record)),
      ...FOLDERS.map((folder) => toCreate(`${root}/${folder}`)),
    ];
    try {
      await this.#client.multi(parts, options);
      return 'created';
    } catch (error) {
      if (codeOf(error) === 'node_exists') return 'exists';
      if (codeOf(error) === 'invalid_acl') throw schemeUnknown(buildAcl(roles, ''));
      throw codeOf(error) === 'no_auth' ? notAnOperator(NO_ROLES) : error;
    }
  }

  /**
   * Grants a role to identities. Takes effect on `apply`.
   *
   * @throws AccessError `scheme_unknown`
   */
  async grant(role: Role, identities: readonly string[], options?: RequestOptions): Promise<AccessRecord> {
    await this.#tryAcl(buildAcl({ viewer: identities }, ''), options);
    return this.#change((record) => {
      const holders = [...new Set([...(record.roles[role] ?? []), ...identities])].toSorted();
      return { ...record, roles: { ...record.roles, [role]: holders } };
    }, options);
  }

  /**
   * Replaces all role assignments. Takes effect on `apply`.
   *
   * @throws AccessError `not_an_operator` if the caller would not be an operator, and so could not apply them
   */
  async assign(roles: RoleHolders, options: RequestOptions = {}): Promise<AccessRecord> {
    const next = (record: AccessRecord) => withOperator({ ...record, roles });
    await this.#tryAcl(buildAcl(next(NO_ROLES).roles, ''), options);
    await this.#verifyOperator(roles, options);
    return this.#change(next, options);
  }

  /** Revokes a role from identities. Takes effect on `apply`. @throws AccessError like `assign` */
  async revoke(role: Role, identities: readonly string[], options: RequestOptions = {}): Promise<AccessRecord> {
    const next = (record: AccessRecord) => {
      const left = (record.roles[role] ?? []).filter((identity) => !identities.includes(identity));
      const changed = { ...record, roles: { ...record.roles, [role]: left } };
      return record.state === 'in effect' ? withOperator(changed) : changed;
    };
    const { roles, state } = next(await this.read(options));
    if (state === 'in effect') await this.#verifyOperator(roles, options);
    return this.#change(next, options);
  }

  /**
   * Sets every znode's ACL according to the roles. Safe to interrupt and rerun. Clients with a role keep working
   * throughout.
   *
   * @throws AccessError `not_an_operator`, before any ACL is changed
   */
  async apply({ onProgress, ...options }: ApplyOptions = {}): Promise<Closing> {
    let { roles } = withOperator(await this.read(options));
    await this.#verifyOperator(roles, options);
    await this.#makeFolders(roles, options);
    // From here on, clients create znodes with restricted ACLs.
    const started = await this.#change((record) => ({ ...record, state: 'in effect' }), options);
    let looked = 0;
    let changed = 0;
    const refused = new Set<string>();
    for (let pass = 1; pass <= PASSES_MAX; pass += 1) {
      const before = changed;
      if ((await this.#restrictRecord({ ...started, roles }, options)) === 'changed') changed += 1;
      for await (const paths of walkZnodes(this.#client, this.#root, options)) {
        for (const some of chunk(paths, BATCH_SIZE)) {
          const updates = await Promise.all(some.map((path) => this.#updateAcl(path, roles, options)));
          for (const [at, path] of some.entries()) if (updates[at] === 'refused') refused.add(path);
          looked += some.length;
          changed += updates.filter((one) => one === 'changed').length;
          onProgress?.({ looked, changed });
        }
      }
      // Another pass catches znodes created by clients that had not seen the change yet, and concurrent grants.
      if (changed === before) break;
      ({ roles } = await this.read(options));
    }
    const [first] = refused;
    return { looked, changed, ...(first !== undefined && { refused: { znodes: refused.size, first } }) };
  }

  /** Counts the znodes that anyone may change, among at most `looksMax`. */
  async openness(looksMax: number, options?: RequestOptions): Promise<Openness> {
    const found = await sampleZnodes(walkZnodes(this.#client, this.#root, options), looksMax);
    let looked = 0;
    let open = 0;
    let unreadable = 0;
    await eachLimited(found.paths, BATCH_SIZE, async (path) => {
      try {
        const acl = await this.#readAcl(path, options);
        looked += 1;
        if (acl?.some(isOpen)) open += 1;
      } catch (error) {
        if (codeOf(error) !== 'no_auth') throw error;
        unreadable += 1;
      }
    });
    return { looked, open, isSample: found.isSample, ...(unreadable > 0 && { unreadable }) };
  }

  async #find(options?: RequestOptions) {
    const found = await readAccess(this.#client, this.#root, options);
    return found && { record: decodeAccess(found.data), version: found.stat.version };
  }

  /** Viewers get the summary before they lose the record. Its second write notifies those that gain the record. */
  async #restrictRecord(record: AccessRecord, options: RequestOptions): Promise<AclUpdate> {
    const { roles } = record;
    const data = encodeSummary(record);
    const [path, acl] = [summaryPath(this.#root), buildAcl(roles, 'access-summary')];
    await this.#client.create(path, data, { ...options, acl }).catch(ignoreCodes('node_exists'));
    const update = await this.#updateAcl(accessPath(this.#root), roles, options);
    await this.#client.setData(path, data, options).catch(ignoreCodes('no_auth'));
    return update;
  }

  async #change(next: (record: AccessRecord) => AccessRecord, options?: RequestOptions): Promise<AccessRecord> {
    const path = accessPath(this.#root);
    for (let tries = 0; tries < TRIES_MAX; tries += 1) {
      const found = await this.#find(options);
      const record = next(found?.record ?? NO_ROLES);
      const data = encodeAccess(record);
      try {
        if (found === undefined) await this.#client.create(path, data, options);
        else await this.#client.setData(path, data, { ...options, version: found.version });
        return record;
      } catch (error) {
        if (!['node_exists', 'bad_version', 'no_node'].includes(codeOf(error) ?? '')) throw error;
      }
    }
    throw new AccessError({ code: 'access_contended' }, 'The roles are being changed concurrently. Try again.');
  }

  /** Verifies that the caller is an operator, by writing to a znode that only operators may change. */
  #verifyOperator({ operator = [] }: RoleHolders, options: RequestOptions): Promise<void> {
    return this.#tryAcl(buildAcl({ operator }, ''), options, (path) => [{ op: 'setData', path, data: null }]);
  }

  /** Creates a znode with this ACL, runs the operations of `use` on it, and deletes it, all in one transaction. */
  async #tryAcl(
    acl: readonly Acl[],
    options?: RequestOptions,
    use: (path: string) => readonly TransactionPart[] = () => [],
  ): Promise<void> {
    const path = `${accessPath(this.#root)}-try`;
    try {
      await this.#client.multi(
        [{ op: 'create', path, acl: [...acl, ANY_BACKUP] }, ...use(path), { op: 'delete', path }],
        options,
      );
    } catch (error) {
      if (codeOf(error) === 'invalid_acl') throw schemeUnknown(acl);
      throw codeOf(error) === 'no_auth' ? notAnOperator(await this.read(options)) : error;
    }
  }

  async #makeFolders(roles: RoleHolders, options: RequestOptions): Promise<void> {
    for (const folder of FOLDERS) {
      const acl = buildAcl(roles, classifyPath(folder));
      await this.#client.create(`${this.#root}/${folder}`, null, { ...options, acl }).catch(ignoreCodes('node_exists'));
    }
  }

  async #updateAcl(path: string, roles: RoleHolders, options: RequestOptions): Promise<AclUpdate> {
    const below = path.slice(this.#root.length + 1);
    const wanted = buildAcl(roles, classifyPath(below));
    try {
      const found = await this.#readAcl(path, options);
      if (found === undefined) return 'gone';
      if (isSame(found, wanted)) return 'unchanged';
      if (TOKENS.includes(below) && dropsIdentity(found, wanted)) await this.#replaceToken(path, wanted, options);
      else await this.#client.setAcl(path, wanted, options);
      return 'changed';
    } catch (error) {
      const code = codeOf(error);
      if (code === 'no_node') return 'gone';
      // One inaccessible znode must not stop the others from being restricted.
      if (code === 'no_auth') return 'refused';
      throw error;
    }
  }

  /** Changes the value and the ACL in one transaction, so that no interruption leaves a former reader a valid token. */
  async #replaceToken(path: string, acl: readonly Acl[], options: RequestOptions): Promise<void> {
    const data = Buffer.from(randomBytes(TOKEN_BYTES).toString('hex'));
    await this.#client.multi(
      [
        { op: 'delete', path },
        { op: 'create', path, data, acl },
      ],
      options,
    );
  }

  async #readAcl(path: string, options?: RequestOptions): Promise<readonly Acl[] | undefined> {
    return (await this.#client.getAcl(path, options).catch(ignoreCodes('no_node')))?.acl;
  }
}

/**
 * Copies operators and masters to a new namespace, if roles are in effect in the source. `others` are those that only
 * the new namespace has, such as one that the source has revoked since an interrupted copy.
 */
export async function inheritRoles(
  client: Coordination,
  { from, to, others }: { readonly from: string; readonly to: string; readonly others: 'keep' | 'revoke' },
  options?: RequestOptions,
): Promise<void> {
  const { roles, state } = await new AccessStore(client, from).read(options);
  if (state === 'planned') return;
  const store = new AccessStore(client, to);
  for (const role of ['master', 'operator'] as const) {
    const identities = roles[role] ?? [];
    const copy = identities.length > 0 ? await store.grant(role, identities, options) : await store.read(options);
    const extra = (copy.roles[role] ?? []).filter((identity) => !identities.includes(identity));
    if (others === 'revoke' && extra.length > 0) await store.revoke(role, extra, options);
  }
  await store.apply(options);
}

function encodeSummary(record: AccessRecord): Buffer {
  const masked = Object.entries(record.roles).map(([role, identities]) => [role, identities.map(maskIdentity)]);
  return encodeAccess({ ...record, roles: Object.fromEntries(masked) });
}

/** @throws AccessError `no_operator` */
function withOperator(record: AccessRecord): AccessRecord {
  if ((record.roles.operator ?? []).length > 0) return record;
  const advice = 'Name one in "reeve access apply --roles FILE", or run "reeve access grant operator IDENTITY".';
  throw new AccessError(
    { code: 'no_operator', advice },
    'This change would leave no operator, so no one could change the roles again.',
  );
}

function schemeUnknown(acl: readonly Acl[]): AccessError {
  const schemes = [...new Set(acl.map(({ id }) => id.scheme))].join(' or ');
  const advice = "Check the identity. The sasl and x509 schemes must be enabled in the coordinators' configuration.";
  return new AccessError(
    { code: 'scheme_unknown', advice },
    `An identity is malformed, or the coordinators do not support the identity scheme ${schemes}.`,
  );
}

function notAnOperator({ state }: AccessRecord): AccessError {
  const advice =
    state === 'in effect'
      ? adviceOnRole('operator')
      : 'Authenticate with --auth, or grant yourself the role first: reeve access grant operator IDENTITY';
  const message = 'This requires the operator role, both before and after the change. Nothing was changed.';
  return new AccessError({ code: 'not_an_operator', advice }, message);
}

function isOpen({ perms, id }: Acl): boolean {
  return id.scheme === 'world' && (perms & ~READ) !== 0;
}

function dropsIdentity(before: readonly Acl[], after: readonly Acl[]): boolean {
  return before.some(({ id }) => !after.some((kept) => kept.id.scheme === id.scheme && kept.id.id === id.id));
}

function isSame(a: readonly Acl[], b: readonly Acl[]): boolean {
  const text = (acl: readonly Acl[]) => acl.map(({ perms, id }) => `${id.scheme}:${id.id}:${perms}`).toSorted();
  return text(a).join('\n') === text(b).join('\n');
}

/** Picks at most `max` paths. A batch gets more than half of them only if the deeper ones leave room. */
async function sampleZnodes(batches: AsyncIterable<readonly string[]>, max: number) {
  const half = Math.ceil(max / 2);
  let preferred: readonly string[] = [];
  let spare: readonly string[] = [];
  for await (const paths of batches) {
    preferred = preferred.concat(paths.slice(0, half));
    spare = spare.concat(paths.slice(half));
    if (preferred.length > max) break;
  }
  const found = preferred.concat(spare);
  return { paths: found.slice(0, max), isSample: found.length > max };
}

/** Yields the paths of all znodes in a namespace in batches, parents first. May miss znodes created meanwhile. */
async function* walkZnodes(
  client: Coordination,
  root: string,
  options?: RequestOptions,
): AsyncGenerator<readonly string[]> {
  yield [root];
  const folders = [root];
  for (let some = folders.splice(0, FOLDERS_PER_READ); some.length > 0; some = folders.splice(0, FOLDERS_PER_READ)) {
    const parts = some.map((path) => ({ op: 'getChildren', path }) as const);
    const found = await readMany(client, parts, options);
    // Most folders have few children, and each batch costs the caller round trips.
    const inside = found.flatMap((result, at) =>
      'children' in result ? result.children.map((name) => `${some[at]}/${name}`) : [],
    );
    if (inside.length > 0) yield inside;
    for (const path of inside) if (path !== `${root}/${NAMESPACES}`) folders.push(path);
  }
}
