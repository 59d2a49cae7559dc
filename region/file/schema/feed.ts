// Declares the region-file key `feed`: the service that repairs feeds after a failover.
import { maxRegion } from '../../../feed/rules/region-ids.ts';
import { filePath, integer, key, mapping, valueList } from '../../../lib/config-file/values.ts';

export const feedServiceSchema = mapping({
  file: key(filePath, 'the feed file; each node gets a copy, and the passwords that the service needs'),
  regions: key(
    valueList(integer(0, maxRegion), 'a list of region numbers', [1, 100]).optional(),
    'numbers of the regions whose feeds the service repairs',
    'all regions of the feed file',
  ),
  max_deletions: key(
    integer(0, 1_000_000_000).optional(),
    'a repair stops before it deletes more rows than this in the global database',
    '10000',
  ),
});
