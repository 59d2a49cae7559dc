// Parses the kernel's table of mounts. proc_pid_mountinfo(5). Pure.

/** `device`: `MAJOR:MINOR`. `options`: those of the mount, and those of its file system. */
export type Mount = Readonly<{
  device: string;
  point: string;
  kind: string;
  source: string;
  options: readonly string[];
}>;

/** The kernel writes white space and backslashes as octal escapes. */
export function decodeMountText(text: string): string {
  if (!text.includes('\\')) return text;
  return text.replaceAll(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}

export function parseMountTable(mountinfo: string): readonly Mount[] {
  return mountinfo.split('\n').flatMap((line) => {
    const [, , device = '', , point, ofMount = '', ...rest] = line.split(' ').map(decodeMountText);
    const [kind = '', source = '', ofFileSystem = ''] = rest.slice(rest.indexOf('-') + 1);
    return point === undefined ? [] : { device, point, kind, source, options: `${ofMount},${ofFileSystem}`.split(',') };
  });
}
