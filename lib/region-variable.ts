// How a command learns its region on a host that is no node.

/** The environment variable with the path of the region file. */
export const regionVariable = 'CFHA_REGION';

export const regionFileAdvice = `On an administrator’s host, name the region file: cfha COMMAND region.yaml, or set ${regionVariable}`;
