/** Emits a process warning, or logs it in a runtime without `process`. */
export function emitWarning(message: string, code: string): void {
  // Bundlers for edge runtimes reject the text `process.emitWarning`.
  const host: Partial<NodeJS.Process> | undefined = Reflect.get(globalThis, 'process');
  if (host?.emitWarning !== undefined) host.emitWarning(message, { type: 'ReeveWarning', code });
  else console.warn(`[${code}] ${message}`);
}
