import { unwatchFile, watchFile } from 'node:fs';

/** The polling interval. Polling by name also detects files that are replaced by a rename. */
const POLL_MS = 1_000;

/** Calls `changed` when any of the files changes. Returns a function that stops watching. */
export function watchFiles(files: readonly string[], changed: () => void): () => void {
  for (const file of files) watchFile(file, { interval: POLL_MS, persistent: false }, changed);
  return () => {
    for (const file of files) unwatchFile(file, changed);
  };
}
