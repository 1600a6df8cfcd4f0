import { eachLimited } from '@reeve/base';
import type { Stat } from '@reeve/client';
import { childPath, parentPath } from '@reeve/wire';
import type { SeenZnode } from './copied-znodes.ts';
import type { Copier, CopyContext } from './copier.ts';
import { listChildren, nextSequenceNumber, readZnode } from './side.ts';
import { batches, StatReader } from './stats.ts';

/** Maximum concurrent stat batches. */
const BATCHES_MAX = 16;

/** The structural changes that a pass found at the source. */
interface Changes {
  readonly gone: Set<string>;
  /** Deleted and recreated. */
  readonly remade: Set<string>;
  readonly fresh: Set<string>;
}

/**
 * Checks every copied znode and applies what changed at the source: data, ACLs, deletions and new children.
 *
 * @returns the number of znodes that changed since the previous pass
 */
export async function catchUp(context: CopyContext, copier: Copier): Promise<number> {
  const { copied, target } = context;
  await copier.begin();
  const pass = new Pass(context, copier);
  const stats = new StatReader(context.source);
  await eachLimited(batches([...copied.entries()]), BATCHES_MAX, async (batch) => {
    const found = await stats.read(batch);
    for (const [index, [path, known]] of batch.entries()) await pass.check(path, known, found[index]);
  });
  const { gone, remade, fresh } = pass.changes;
  for (const path of copied.branches(new Set([...gone, ...remade]))) {
    if (copied.get(path)?.kind === 'copied') await target.delete(path);
    copied.remove(path);
  }
  const lost = context.scope.roots.filter((root) => copied.get(root) === undefined);
  const found = [...remade, ...fresh].filter((path) => copied.get(parentPath(path)) !== undefined);
  await copier.copy([...new Set([...lost, ...found])]);
  return pass.changed + gone.size + remade.size + fresh.size + (await copier.end());
}

class Pass {
  readonly changes: Changes = { gone: new Set(), remade: new Set(), fresh: new Set() };
  changed = 0;
  readonly #context: CopyContext;
  readonly #copier: Copier;

  constructor(context: CopyContext, copier: Copier) {
    this.#context = context;
    this.#copier = copier;
  }

  async check(path: string, known: SeenZnode, stat: Stat | undefined): Promise<void> {
    this.#context.onProgress(1);
    if (stat === undefined) {
      this.changes.gone.add(path);
      return;
    }
    if (stat.czxid !== known.czxid) {
      this.changes.remade.add(path);
      return;
    }
    if (known.kind === 'ephemeral') return;
    if (stat.mzxid !== known.mzxid || stat.aversion !== known.aversion) await this.#rewrite(path, known);
    if (stat.pzxid !== known.pzxid) {
      known.pzxid = stat.pzxid;
      known.creates = nextSequenceNumber(stat);
      await this.#list(path);
    }
  }

  async #rewrite(path: string, known: SeenZnode): Promise<void> {
    const { source, target, scope, format } = this.#context;
    const record = await readZnode(source, path);
    // The next pass finds it deleted or created again.
    if (record?.stat.czxid !== known.czxid) {
      this.changed += 1;
      return;
    }
    const { mzxid, aversion } = record.stat;
    const missing = () => this.#copier.forget(path);
    if (mzxid !== known.mzxid && !scope.isServerManaged(path)) {
      await target.setData(path, format.toCopy(path, record), missing);
      this.changed += 1;
    }
    if (aversion !== known.aversion) {
      await target.setAcl(path, record.acl, missing);
      this.changed += 1;
    }
    known.mzxid = mzxid;
    known.version = record.stat.version;
    known.dataLength = record.stat.dataLength;
    known.aversion = aversion;
  }

  async #list(path: string): Promise<void> {
    const { source, scope, copied } = this.#context;
    for (const name of await listChildren(source, path)) {
      const child = childPath(path, name);
      if (scope.includes(child) && copied.get(child) === undefined) this.changes.fresh.add(child);
    }
  }
}
