import { emitWarning } from './emit-warning.ts';

/** Bounds the memory of a process that passes ever new names. */
const WARNINGS_MAX = 100;
const warned = new Set<string>();

/** Emits a process warning, once per message. */
export function warnOnce(message: string, code: string): void {
  if (warned.has(message) || warned.size === WARNINGS_MAX) return;
  warned.add(message);
  emitWarning(message.trim(), code);
}
