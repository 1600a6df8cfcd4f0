/** Whether only this machine can reach a listen address. */
export function isLoopback(host: string): boolean {
  return /^(localhost|127\.\d+\.\d+\.\d+|::1)$/.test(host);
}

/** Whether a listen address means all interfaces. */
export function isWildcard(host: string): boolean {
  return ['*', '0.0.0.0', '::'].includes(host);
}
