import { readFileSync } from 'node:fs';

/** Reads one of the files that agents and workers write. Returns undefined if it is missing or unreadable. */
export function readJsonFile<T>(file: string): T | undefined {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as T;
  } catch {
    return undefined;
  }
}
