packages:
  - packages/foundation/*
  - packages/coordination/*
  - packages/scheduling/*
  - packages/testing/*
  - apps/*
  - test
verifyDepsBeforeRun: install
# The root's manifest is that of the published package, which may not name the workspace's own.
publicHoistPattern:
  - "@reeve/*"
overrides:
  "@types/node": 26.6.13
minimumReleaseAgeExclude:
  - "@aws-sdk/core@3.982.7"
  - "@aws-sdk/credential-provider-env@3.972.97"
  - "@aws-sdk/credential-provider-http@3.973.7"
  - "@aws-sdk/credential-provider-ini@3.974.8"
  - "@aws-sdk/credential-provider-login@3.973.7"
  - "@aws-sdk/credential-provider-node@3.973.8"
  - "@aws-sdk/credential-provider-process@3.972.97"
  - "@aws-sdk/credential-provider-sso@3.974.7"
  - "@aws-sdk/credential-provider-web-identity@3.973.7"
  - "@aws-sdk/nested-clients@3.998.15"
  - "@aws-sdk/signature-v4-multi-region@3.996.58"
  - "@aws-sdk/token-providers@3.1204.0"
  - "@aws-sdk/types@3.975.5"
  - "@aws-sdk/xml-builder@3.972.49"
  - zod@4.7.4
  - "@ai-sdk/core@7.1.30"
  - "@ai-sdk/gateway@4.0.189"
  - "@ai-sdk/provider-utils-core@5.0.102"
  - "@ai-sdk/provider-utils@5.0.102"
  - "@ai-sdk/provider@4.0.45"
  - ai@7.1.30
allowBuilds:
  "@parcel/watcher": false
  "@swc/core": false
  esbuild: false
permissions:
  ai:
    skills: false
