import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PRIVATE_FILE } from '@reeve/base/private-files';
import { DevicePool, type Devices, formatResources, type Resources } from '@reeve/tasks';
import { AgentError } from './agent-error.ts';
import { readJsonFile } from './json-file.ts';

const FILE = 'devices.json';

/** Gives the workers of a host disjoint devices. Each allocation is also a file, for the agent that adopts the worker. */
export class WorkerDevices {
  readonly #directory: string;
  readonly #pool: DevicePool<string>;

  /** @param directory contains one directory per worker */
  constructor(directory: string, devices: Devices | undefined) {
    this.#directory = directory;
    this.#pool = new DevicePool(devices);
  }

  /** Returns the worker's devices, which it keeps across restarts. @throws AgentError `devices_busy` */
  acquire(worker: string, resources: Resources): Devices {
    const devices = this.#pool.acquire(worker, resources);
    if (devices === undefined) {
      const message = `This host has too few free devices for ${formatResources(resources)}`;
      throw new AgentError({ code: 'devices_busy', worker }, message);
    }
    writeFileSync(join(this.#directory, worker, FILE), JSON.stringify(devices), PRIVATE_FILE);
    return devices;
  }

  /** Records the devices of a running worker that an earlier agent started. */
  adopt(worker: string): void {
    // A worker without resources has no file.
    this.#pool.hold(worker, readJsonFile<Devices>(join(this.#directory, worker, FILE)) ?? {});
  }

  release(worker: string): void {
    this.#pool.release(worker);
  }
}
