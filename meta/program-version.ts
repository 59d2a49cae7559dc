// Version and git commit of this build. scripts/build.ts sets both values. A program that runs from source reports placeholders.
declare const CFHA_VERSION: string | undefined;
declare const CFHA_COMMIT: string | undefined;

export const programVersion = typeof CFHA_VERSION === 'undefined' ? '0.0.0-source' : CFHA_VERSION;
export const programCommit = typeof CFHA_COMMIT === 'undefined' ? 'source' : CFHA_COMMIT;
