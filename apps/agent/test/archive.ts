import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { temporaryDirectory } from '@reeve/testkit';
import { Header, type HeaderData } from 'tar';

const BLOCK = 512;

/** An archive entry. `text` is the content of a file. */
export type Entry = HeaderData & { readonly text?: string };

/** Writes an archive with exactly these entries. Packing tools would drop or rewrite the unsafe ones. */
export function writeArchive(entries: readonly Entry[]): string {
  const parts = entries.flatMap(({ text = '', ...data }) => {
    const head = Buffer.alloc(BLOCK);
    new Header({ mode: 0o644, size: Buffer.byteLength(text), type: 'File', ...data }).encode(head, 0);
    return [head, padded(Buffer.from(text))];
  });
  const file = join(temporaryDirectory(), 'release.tar.gz');
  writeFileSync(file, gzipSync(Buffer.concat([...parts, Buffer.alloc(2 * BLOCK)])));
  return file;
}

function padded(bytes: Buffer): Buffer {
  return Buffer.concat([bytes, Buffer.alloc((BLOCK - (bytes.length % BLOCK)) % BLOCK)]);
}
