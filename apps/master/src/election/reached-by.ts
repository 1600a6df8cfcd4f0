const LOCAL = /^(localhost|127\.[\d.]+|\[::1\])(:|$)/i;

/** Who can reach coordinators at the addresses of a connect string: only this machine, or others too. */
export function reachedBy(connect: string): 'this machine' | 'others' {
  const [hosts = ''] = connect.split('/');
  return hosts.split(',').every((host) => LOCAL.test(host.trim())) ? 'this machine' : 'others';
}
