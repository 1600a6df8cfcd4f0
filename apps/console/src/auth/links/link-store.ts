import { ignoreCodes, tryParseJson } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { ensurePath } from '@reeve/recipes';
import * as z from 'zod';
import { changeRecord } from '../../records.ts';
import { hasName } from '../users/person.ts';
import {
  type Link,
  type LinkKey,
  linksSchema,
  type RedeemRequest,
  type Redemption,
  redeemLink,
  withLinks,
} from './links.ts';

/** A running console. */
export interface ConsoleAddress {
  readonly url: string;
  readonly host: string;
  /** Present if the console refuses links. */
  readonly links?: false;
}

const record = z.object({ v: z.literal(1), links: linksSchema });
const addressRecord = z.object({ url: z.string(), host: z.string(), links: z.literal(false).exactOptional() });

/** Stores a namespace's links in one znode, with an ephemeral child for each running console. */
export class LinkStore {
  readonly #client: Coordination;
  readonly #path: string;

  constructor(client: Coordination, root: string) {
    this.#client = client;
    this.#path = `${root}/consoles`;
  }

  /** Adds links. Idempotent. */
  async add(keys: readonly LinkKey[], now: number): Promise<void> {
    await ensurePath(this.#client, this.#path);
    await this.#change((links) => withLinks(links, keys, now));
  }

  async links(): Promise<readonly Link[]> {
    // Another console may have redeemed a link through another coordinator.
    await this.#client.sync(this.#path);
    const found = await this.#client.getData(this.#path).catch(ignoreCodes('no_node'));
    return decodeLinks(found?.data ?? null);
  }

  /** Ends the unused links that a person with one of these names has created. */
  async expire(names: readonly string[]): Promise<void> {
    const isDoomed = ({ owner, usedBy }: Link) => usedBy === undefined && hasName(owner, names);
    await this.#change((links) =>
      links.some(isDoomed) ? links.map((link) => (isDoomed(link) ? { ...link, expiresAt: 0 } : link)) : links,
    ).catch(ignoreCodes('no_node'));
  }

  /** Redeems a link atomically across all consoles. */
  async open(opening: RedeemRequest): Promise<Redemption> {
    let opened: Redemption = { is: 'unknown' };
    await this.#change((known) => {
      const result = redeemLink(known, opening);
      opened = result.opened;
      return result.links;
    }).catch(ignoreCodes('no_node'));
    return opened;
  }

  /** Announces a console. Does not create the parent, because the namespace may have been deleted. */
  async announce(name: string, address: ConsoleAddress): Promise<void> {
    const path = `${this.#path}/${name}`;
    if ((await this.#client.exists(path)) !== undefined) return;
    await this.#client.create(path, Buffer.from(JSON.stringify(address)), { mode: 'ephemeral' });
  }

  /** Returns the running consoles, newest first. */
  async consoles(): Promise<readonly ConsoleAddress[]> {
    const [folder] = await this.#client.multiRead([{ op: 'getChildren', path: this.#path }]);
    const names = folder !== undefined && 'children' in folder ? folder.children : [];
    if (names.length === 0) return [];
    const found = await this.#client.multiRead(names.map((name) => ({ op: 'getData', path: `${this.#path}/${name}` })));
    return found
      .flatMap((one) => ('data' in one ? [one] : []))
      .toSorted((a, b) => b.stat.czxid - a.stat.czxid)
      .flatMap(({ data }) => addressRecord.safeParse(tryParseJson(data)).data ?? []);
  }

  async #change(change: (links: readonly Link[]) => readonly Link[]): Promise<void> {
    await this.#client.sync(this.#path);
    await changeRecord(this.#client, this.#path, (data) => {
      const links = decodeLinks(data);
      const changed = change(links);
      return changed === links ? undefined : { links: changed };
    });
  }
}

function decodeLinks(data: Uint8Array | null): readonly Link[] {
  return record.safeParse(tryParseJson(data)).data?.links ?? [];
}
