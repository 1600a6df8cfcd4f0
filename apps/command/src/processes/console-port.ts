/** The default console port: REEV on a phone keypad. */
export const CONSOLE_PORT = 7338;
