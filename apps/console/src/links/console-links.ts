import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { type Logger, messageOf } from '@reeve/base';
import { setInterval, sleep } from '@reeve/base/timers';
import { type Reeve, ReeveError } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { LinkStore } from './link-store.ts';
import { type Link, type LinkKey, newLinkKey, type Opened, openLink, withLinks } from './links.ts';

/** How often it is looked whether others know of this console, milliseconds. */
const ANNOUNCE_MS = 10_000;
const ANSWER_MS_MAX = 5_000;
/** All keys that come within this time are looked up together, milliseconds. */
const GATHER_MS = 100;

/** The links of a console that runs, and its place among the others. */
export class ConsoleLinks {
  readonly #reeve: Reeve;
  readonly #logger: Logger;
  readonly #name = randomUUID();
  /** Those of a console that may write nothing, by its role or a quota: they hold here alone. */
  #own: readonly Link[] = [];
  #looking: Promise<readonly Link[]> | undefined;
  #announcing: NodeJS.Timeout | undefined;

  constructor(reeve: Reeve, logger: Logger) {
    this.#reeve = reeve;
    this.#logger = logger;
  }

  /** Makes a link for those who may change things, and one for those who may only look. */
  async make(now: number): Promise<{ readonly operate: LinkKey; readonly read: LinkKey }> {
    const keys = { operate: newLinkKey('operate'), read: newLinkKey('read') };
    try {
      await this.#do((store) => store.add(Object.values(keys), now));
    } catch (error) {
      if (!(error instanceof ReeveError) || error.code !== 'refused') throw error;
      this.#own = withLinks(this.#own, Object.values(keys), now);
    }
    return keys;
  }

  /** Opens a link, which lets in one request. */
  async open(key: string, now: number): Promise<Opened> {
    const opening = { key, now, request: randomUUID() };
    const { opened, links } = openLink(this.#own, opening);
    this.#own = links;
    if (opened.is !== 'unknown') return opened;
    const found = openLink(await this.#look(), opening).opened;
    return found.is === 'open' ? this.#do((store) => store.open(opening)) : found;
  }

  /** All links, as they are a moment from now. Whoever guesses keys does not have the coordinators asked for each. */
  #look(): Promise<readonly Link[]> {
    this.#looking ??= sleep(GATHER_MS).then(() => {
      this.#looking = undefined;
      return this.#do((store) => store.links());
    });
    return this.#looking;
  }

  /** Tells `reeve console link` where this console is, as long as it runs. */
  async announce(url: string): Promise<void> {
    const place = { url, host: hostname() };
    const tell = () =>
      this.#do((store) => store.announce(this.#name, place)).catch((error: unknown) => {
        this.#logger.debug({ reason: messageOf(error) }, 'cannot tell others where this console is');
      });
    this.#announcing = setInterval(() => void tell(), ANNOUNCE_MS);
    await tell();
  }

  stop(): void {
    clearInterval(this.#announcing);
  }

  #do<T>(work: (store: LinkStore) => Promise<T>): Promise<T> {
    const { link, layout } = getSession(this.#reeve);
    return link.run((client) => work(new LinkStore(client, layout.root)), { timeoutMs: ANSWER_MS_MAX });
  }
}
