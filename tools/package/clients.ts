import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { OUT, ROOT } from './entries.ts';
import { joinGoFiles } from './go-file.ts';
import { buildWheel } from './wheel.ts';

/** Writes the clients for other languages. The console serves each of these files under `/clients/`. */
export function bundleClients(): void {
  const folder = join(OUT, 'clients');
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'worker.go'), joinGoFiles(join(ROOT, 'clients/go')));
  const { name, content } = buildWheel(join(ROOT, 'clients/python'));
  writeFileSync(join(folder, name), content);
  // For `pip install --find-links`, whose address then needs no version.
  const link = `<a href="${name}#sha256=${createHash('sha256').update(content).digest('hex')}">${name}</a>`;
  writeFileSync(join(folder, 'python.html'), `<!doctype html>\n<title>Python SDK</title>\n${link}\n`);
}
