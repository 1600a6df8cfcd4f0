const LOCAL = /^(localhost|127\.[\d.]+|\[::1\])(:|$)/i;

/** Whether a connect string has only loopback addresses, or other machines can reach the coordinators too. */
export function reachedBy(connect: string): 'this machine' | 'others' {
  const [hosts = ''] = connect.split('/');
  return hosts.split(',').every((host) => LOCAL.test(host.trim())) ? 'this machine' : 'others';
}
