import type { NextConfig } from 'next';

/** Each question sends the whole conversation, which may be as large as a task's payload. */
const config: NextConfig = { experimental: { serverActions: { bodySizeLimit: '32mb' } } };

export default config;
