// Options that the `cfha wal` commands share.
import { declareText } from '../../options/values.ts';

export const directoryOption = declareText('Directory of the archive; default: from /etc/cfha/wal.conf');

export const dataOption = declareText('Data directory of PostgreSQL; default: from /etc/cfha/wal.conf');
