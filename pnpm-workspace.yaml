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
  "@types/node": 20.19.43
ignoredBuiltDependencies:
  - "@swc/core"
  - "@parcel/watcher"
  - esbuild
