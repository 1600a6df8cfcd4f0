import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';

/** A static file, ready to send. */
export interface PageFile {
  readonly contentType: string;
  readonly body: Buffer;
  readonly etag: string;
  /** Compresses the body at the first call, which keeps that work out of the start-up. */
  compress(): Buffer;
}

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.py': 'text/plain; charset=utf-8',
  '.go': 'text/plain; charset=utf-8',
};

/** Security headers. Pages may load resources only from the console itself. */
export const PAGE_HEADERS = {
  'content-security-policy': [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self' data:",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ].join('; '),
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
};

/** Loads the built files by name. Returns none in a checkout whose pages are not built. */
export function loadPages(): ReadonlyMap<string, PageFile> {
  return loadDirectory('.');
}

/** Loads the clients for other languages, which the package has beside the pages. */
export function loadClients(): ReadonlyMap<string, PageFile> {
  return loadDirectory('../clients/');
}

function loadDirectory(path: string): ReadonlyMap<string, PageFile> {
  try {
    const directory = fileURLToPath(new URL(path, import.meta.resolve('#console-pages/index.html')));
    return new Map(readdirSync(directory).map((name) => [name, loadFile(join(directory, name))]));
  } catch {
    return new Map();
  }
}

function loadFile(path: string): PageFile {
  const body = readFileSync(path);
  let compressed: Buffer | undefined;
  return {
    contentType: TYPES[extname(path)] ?? 'application/octet-stream',
    body,
    compress() {
      compressed ??= gzipSync(body);
      return compressed;
    },
    etag: `"${createHash('sha256').update(body).digest('base64url').slice(0, 22)}"`,
  };
}
