/** Bounds the memory of a process that passes ever new names. */
const WARNINGS_MAX = 100;
const warned = new Set<string>();

/** Emits a process warning, once per message. */
export function warnOnce(message: string, code: string): void {
  if (warned.has(message) || warned.size === WARNINGS_MAX) return;
  warned.add(message);
  emitWarning(message.trim(), code);
}

/** Emits a process warning, or logs it in a runtime without `process`. */
function emitWarning(message: string, code: string): void {
  // Bundlers for edge runtimes reject the text `process.emitWarning`.
  const host: Partial<NodeJS.Process> | undefined = Reflect.get(globalThis, 'process');
  if (host?.emitWarning !== undefined) host.emitWarning(message, { type: 'ReeveWarning', code });
  else console.warn(`[${code}] ${message}`);
}
