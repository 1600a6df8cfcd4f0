import type { Resources } from '../../tasks/index.ts';
import type { Turn } from '../gates/reservations.ts';
import type { WorkerGroup } from './worker-group.ts';
import type { WorkerLoad } from './worker-load.ts';
export declare class LastStarts {
    #private;
    add(start: Turn, load: WorkerLoad, needs: Resources | undefined): void;
    tookSlot(reservation: Turn, group: WorkerGroup): boolean;
    tookResource(reservation: Turn, load: WorkerLoad, name: string): boolean;
}
