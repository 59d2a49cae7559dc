export default {
  testEnvironment: 'node',
  // A slow machine fails no test: what a test waits for has a limit of its own.
  testTimeout: 120_000,
  // Jest leaves one core idle otherwise: on two cores, the tests would take twice as long.
  maxWorkers: '100%',
  // A worker keeps the modules of every file that it has run. With a large heap, each fork and garbage collection is slow.
  workerIdleMemoryLimit: '300MB',
  roots: ['<rootDir>/test'],
  testMatch: ['<rootDir>/test/unit/**/*.test.ts'],
  extensionsToTreatAsEsm: ['.ts'],
  transform: { '\\.ts$': '<rootDir>/scripts/jest-transform.cjs' },
};
