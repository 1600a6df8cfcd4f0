import { startApacheZooKeeper } from '@reeve/testkit';
import { describeRoles } from '../e2e/roles/roles-matrix.ts';

describeRoles(() => startApacheZooKeeper({ tickMs: 500 }));
