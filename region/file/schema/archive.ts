// Declares the region-file key `postgres.archive`: a directory that all nodes share, or an administrator's own archive
// commands.
import { duration } from '../../../lib/config-file/unit-values.ts';
import { mountSchema, sizeSchema } from './storage.ts';
import { key, mapping, oneOf, serverPath, text } from '../../../lib/config-file/values.ts';
import { compressions } from '../../../meta/wal/archive.ts';

const buildCommandSchema = (has: string, pattern: RegExp) =>
  text(`a command on one line that begins with the absolute path of a program and has ${has}`, pattern);

export const archiveSchema = mapping({
  directory: key(
    serverPath.optional(),
    'directory that all nodes share (NFS), into which `cfha wal` archives ([wal](operate/wal.md))',
    '`archive_command` and `restore_command` are used',
  ),
  mount: key(
    mountSchema.optional(),
    'file system that cfha mounts at the directory; its parent directories must be writable only by root',
    'cfha mounts nothing',
  ),
  space: key(
    sizeSchema.optional(),
    'size to which the archive must be able to grow; the preflight warns if its files and the free space add up to less',
    'the preflight does not measure the archive',
  ),
  keep_days: key(duration('days', [1, 3650]).optional(), 'minimum number of days for which WAL is retained', '3'),
  keepDays: key(duration('days', [1, 3650]).optional(), 'alias of `keep_days`, as in `wal.conf`', '`keep_days`'),
  compression: key(
    oneOf(compressions).optional(),
    'how new segments are stored ([compression](operate/wal.md#compression))',
    '`none`',
  ),
  archive_command: key(
    buildCommandSchema('%p', /^["']?\/[^\n\r\0]*%p[^\n\r\0]*$/).optional(),
    'instead of a directory: PostgreSQL’s archive_command, for example of pgBackRest, WAL-G or Barman',
    'cfha uses `cfha wal`',
  ),
  restore_command: key(
    buildCommandSchema('%f and %p', /^["']?\/[^\n\r\0]*(%f[^\n\r\0]*%p|%p[^\n\r\0]*%f)[^\n\r\0]*$/).optional(),
    'PostgreSQL’s restore_command; required with `archive_command`',
    'cfha uses `cfha wal`',
  ),
});
