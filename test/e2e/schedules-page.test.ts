import { describePage } from './documentation/one-terminal.ts';

describePage('guides/schedules.md');
