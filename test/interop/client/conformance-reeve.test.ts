import { serviceKinds } from '@reeve/testkit';
import { describeRecipesUnderFaults } from '../conformance/conformance.ts';

describeRecipesUnderFaults(serviceKinds.reeve);
