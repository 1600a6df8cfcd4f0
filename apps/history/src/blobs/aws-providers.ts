/* Imported on first use, because the library takes long to load. It is CommonJS, so the bundle needs its names here. */
export { defaultProvider } from '@aws-sdk/credential-provider-node';
