/** The accepted forms of `--probe`, for help and error messages. */
export const PROBE_FORMS = 'http://…, https://…, tcp, tcp://host:port, or cmd:LINE for /bin/sh';
