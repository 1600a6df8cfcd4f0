import type { Devices } from '@reeve/tasks';

/** The environment variables that name the devices of a process. An empty list hides all devices of its kind. */
export function toDeviceVariables(devices: Devices = {}): Readonly<Record<string, string>> {
  const variables = Object.entries(devices).flatMap(([name, ids]) => {
    const own = `REEVE_DEVICES_${name.toUpperCase().replaceAll('-', '_')}`;
    return (name === 'gpu' ? [own, 'CUDA_VISIBLE_DEVICES'] : [own]).map((variable) => [variable, ids.join(',')]);
  });
  return Object.fromEntries(variables);
}
