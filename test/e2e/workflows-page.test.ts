import { describePage } from './documentation/one-terminal.ts';

describePage('guides/workflows.md');
