import { startReeveCoordinator } from '@reeve/testkit';
import { describeRoles } from './roles-matrix.ts';

describeRoles('reeve', () => startReeveCoordinator({ tickMs: 500 }));
