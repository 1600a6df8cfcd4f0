import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { type Logger, messageOf } from '@reeve/base';
import { setInterval, sleep } from '@reeve/base/timers';
import { type Reeve, ReeveError } from '@reeve/sdk';
import type { WithStore } from '../../bind-store.ts';
import { bindStore } from '../../bind-store.ts';
import { type ConsoleAddress, LinkStore } from './link-store.ts';
import { type Link, type LinkKey, newLinkKey, type Redemption, redeemLink, withLinks } from './links.ts';

/** Interval at which the console re-creates its announcement if it is missing. */
const ANNOUNCE_MS = 10_000;
const TIMEOUT_MS = 5_000;
/** Key lookups within this time share one read. */
const BATCH_DELAY_MS = 100;

/** Creates and redeems a console's sign-in links, and announces its URL. */
export class ConsoleLinks {
  readonly #withStore: WithStore<LinkStore>;
  readonly #logger: Logger;
  readonly #name = randomUUID();
  /** Links kept in memory because a role or quota forbids the console to write. They work only on this console. */
  #localLinks: readonly Link[] = [];
  #pendingRead: Promise<readonly Link[]> | undefined;
  #announcing: NodeJS.Timeout | undefined;

  constructor(reeve: Reeve, logger: Logger) {
    this.#withStore = bindStore(reeve, LinkStore, { timeoutMs: TIMEOUT_MS });
    this.#logger = logger;
  }

  /** Creates a full-access link and a read-only link. */
  async make(now: number): Promise<{ readonly operate: LinkKey; readonly read: LinkKey }> {
    const keys = { operate: newLinkKey('operate'), read: newLinkKey('read') };
    await this.add(Object.values(keys), now);
    return keys;
  }

  /** Stores links. Also creates the znode under which consoles announce themselves. */
  async add(keys: readonly LinkKey[], now: number): Promise<void> {
    try {
      await this.#withStore((store) => store.add(keys, now));
    } catch (error) {
      if (!(error instanceof ReeveError) || error.code !== 'refused') throw error;
      this.#localLinks = withLinks(this.#localLinks, keys, now);
    }
  }

  /** Redeems a single-use link. */
  async open(key: string, now: number): Promise<Redemption> {
    const opening = { key, now, request: randomUUID() };
    const { opened, links } = redeemLink(this.#localLinks, opening);
    this.#localLinks = links;
    if (opened.is !== 'unknown') return opened;
    const found = redeemLink(await this.#readLinks(), opening).opened;
    return found.is === 'open' ? this.#withStore((store) => store.open(opening)) : found;
  }

  /** Reads all links after a short delay, so that guessed keys do not each cause a coordinator read. */
  #readLinks(): Promise<readonly Link[]> {
    this.#pendingRead ??= sleep(BATCH_DELAY_MS).then(() => {
      this.#pendingRead = undefined;
      return this.#withStore((store) => store.links());
    });
    return this.#pendingRead;
  }

  /** Publishes the console's URL for `reeve console link` while it runs. */
  async announce(announced: Omit<ConsoleAddress, 'host'>): Promise<void> {
    const address = { ...announced, host: hostname() };
    const publish = () =>
      this.#withStore((store) => store.announce(this.#name, address)).catch((error: unknown) => {
        this.#logger.debug({ reason: messageOf(error) }, 'cannot announce the URL of the console');
      });
    this.#announcing = setInterval(() => void publish(), ANNOUNCE_MS);
    await publish();
  }

  stop(): void {
    clearInterval(this.#announcing);
  }
}
