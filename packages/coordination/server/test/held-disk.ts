import { CodedError } from '@reeve/base';
import { type Disk, type DiskFile, nodeDisk } from '@reeve/storage';

/** The real disk, with injectable stalls and errors. */
export class HeldDisk implements Disk {
  /** The error that writes fail with. */
  failing: 'ENOSPC' | 'EIO' | undefined;
  failingFiles = /./;
  /** The error that file creation fails with. */
  failingToMake: 'EROFS' | undefined;
  /** The number of writes so far. */
  writes = 0;
  /** The files whose writes `hold` blocks, and the number of writes that it has blocked. */
  heldFiles = /./;
  heldWrites = 0;
  readonly list = nodeDisk.list;
  readonly size = nodeDisk.size;
  readonly spaceLeft = nodeDisk.spaceLeft;
  readonly rename = nodeDisk.rename;
  readonly remove = nodeDisk.remove;
  readonly syncDirectory = nodeDisk.syncDirectory;
  #gate: Promise<void> | undefined;
  #open: (() => void) | undefined;

  async open(...[path, mode]: Parameters<Disk['open']>): Promise<DiskFile> {
    const { failingToMake } = this;
    if (failingToMake !== undefined && mode !== 'existing') {
      throw new CodedError({ code: failingToMake }, `${failingToMake}: as told`);
    }
    const file = await nodeDisk.open(path, mode);
    return {
      read: file.read.bind(file),
      truncate: file.truncate.bind(file),
      sync: file.sync.bind(file),
      close: file.close.bind(file),
      write: async (bytes, position) => {
        const copy = Buffer.from(bytes);
        this.writes += 1;
        if (this.#gate !== undefined && this.heldFiles.test(path)) {
          this.heldWrites += 1;
          await this.#gate;
        }
        if (this.failing !== undefined && this.failingFiles.test(path))
          throw new CodedError({ code: this.failing }, `${this.failing}: as told`);
        await file.write(copy, position);
      },
    };
  }

  /** Blocks writes until `release`. */
  hold(): void {
    this.#gate = new Promise((resolve) => {
      this.#open = resolve;
    });
  }

  release(): void {
    this.#gate = undefined;
    this.#open?.();
  }
}
