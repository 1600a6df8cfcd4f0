import { randomUUID } from 'node:crypto';
import { codeOf, ignoreCodes } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { deleteIfExists } from '../recipe/cleanup.ts';
import { ensureContainer } from '../recipe/ensure-path.ts';
import { recipeError } from '../recipe/recipe-error.ts';
import { sequenceSuffix } from './sequence-order.ts';

/** Maximum retries when the parent is missing. The server can delete an empty container at any time. */
const MISSING_MAX = 5;

export interface ProtectedZnodeOptions {
  /** The parent znode. Created as a container if missing. */
  readonly path: string;
  /** The name prefix before the sequence number, such as `lock-`. */
  readonly name: string;
  readonly data: Uint8Array;
  /** Reuses the sequence number of this existing znode instead of getting a new one from the server. */
  readonly sibling?: string | undefined;
}

/**
 * An ephemeral sequential znode that is created at most once, even if responses are lost.
 *
 * As in Curator's protected mode, the name contains a UUID (`_c_<uuid>-`), so the znode can be found after connection
 * loss. `create` and `delete` are safe to retry.
 */
export class ProtectedZnode {
  readonly #client: Coordination;
  readonly #options: ProtectedZnodeOptions;
  readonly #prefix: string;
  /** Whether a create request was sent. */
  #tried = false;
  #name: string | undefined;

  constructor(client: Coordination, options: ProtectedZnodeOptions) {
    this.#client = client;
    this.#options = options;
    this.#prefix = `_c_${randomUUID()}-${options.name}`;
  }

  /** Whether the znode may exist. */
  get wasTried(): boolean {
    return this.#tried;
  }

  /** The znode's name, once its creation is confirmed. */
  get name(): string | undefined {
    return this.#name;
  }

  get path(): string | undefined {
    return this.#name === undefined ? undefined : `${this.#options.path}/${this.#name}`;
  }

  /**
   * Creates the znode unless an earlier attempt succeeded. If the call is aborted after the request was sent, `delete`
   * cleans up, because the server processes it afterwards.
   */
  async create(signal: AbortSignal): Promise<void> {
    if (this.#tried) this.#name = await this.#find();
    for (let missing = 0; this.#name === undefined; missing += 1) {
      this.#tried = true;
      try {
        this.#name = await this.#createOnce(signal);
      } catch (error) {
        if (codeOf(error) !== 'no_node' || missing >= MISSING_MAX) throw error;
        if (this.#options.sibling !== undefined) throw recipeError('lost', this.#options.sibling);
        await ensureContainer(this.#client, this.#options.path);
      }
    }
  }

  /** Deletes the znode if it exists, searching for it first if its name is unknown. */
  async delete(): Promise<void> {
    if (!this.#tried) return;
    this.#name ??= await this.#find();
    if (this.path !== undefined) await deleteIfExists(this.#client, this.path);
  }

  async #createOnce(signal: AbortSignal): Promise<string> {
    const { path, data, sibling } = this.#options;
    if (sibling !== undefined) return this.#createWithSibling(sibling, signal);
    const created = await this.#client.create(`${path}/${this.#prefix}`, data, {
      mode: 'ephemeral_sequential',
      signal,
    });
    return created.slice(path.length + 1);
  }

  /** Checks the other znode in the same transaction: once it is gone, later contenders may have been granted. */
  async #createWithSibling(sibling: string, signal: AbortSignal): Promise<string> {
    const { path, data } = this.#options;
    const name = `${this.#prefix}${sequenceSuffix(sibling)}`;
    const own = { op: 'create', path: `${path}/${name}`, data, mode: 'ephemeral' } as const;
    await this.#client.multi([{ op: 'check', path: sibling }, own], { signal });
    return name;
  }

  /** Finds the znode left by a create whose response was lost. */
  async #find(): Promise<string | undefined> {
    const { path } = this.#options;
    // Sync first: the create may have gone through another server.
    await this.#client.sync(path).catch(ignoreCodes('no_node'));
    const names = await this.#client.getChildren(path).catch(ignoreCodes('no_node'));
    return names?.find((name) => name.startsWith(this.#prefix));
  }
}
