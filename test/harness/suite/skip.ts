/** Thrown by a test that cannot run here. The message is the reason. */
export class Skip extends Error {}
