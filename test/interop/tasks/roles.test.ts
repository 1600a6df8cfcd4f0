import { startApacheZooKeeper } from '@reeve/testkit';
import { describeRoles } from '../../e2e/roles/roles-matrix.ts';

describeRoles('zookeeper', () => startApacheZooKeeper({ tickMs: 500 }));
