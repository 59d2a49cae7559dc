/** Returns the value of `--config`, which `cfha sites` declares for all its commands. */
export function getConfigOption({ config }: Readonly<Record<string, unknown>>): string | undefined {
  return typeof config === 'string' ? config : undefined;
}
