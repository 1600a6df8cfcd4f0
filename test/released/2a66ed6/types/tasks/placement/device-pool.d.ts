import type { Devices, Resources } from '../records/task.ts';
export declare class DevicePool<Holder> {
    #private;
    constructor(all?: Devices);
    find(needs: Resources): Devices | undefined;
    acquire(holder: Holder, needs: Resources): Devices | undefined;
    hold(holder: Holder, devices: Devices): void;
    release(holder: Holder): void;
}
