import { startReeveCoordinator } from '@reeve/testkit';
import { describeRoles } from './roles-matrix.ts';

describeRoles(() => startReeveCoordinator({ tickMs: 500 }));
