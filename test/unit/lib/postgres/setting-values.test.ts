import { expect, it } from '@jest/globals';
import { spellSetting } from '../../../../lib/postgres/settings/values.ts';

it.each([
  { name: 'shared_buffers', type: 'integer', unit: '8kB', values: ['1GB', '131072', '0x20000', '1024 MB'] },
  { name: 'work_mem', type: 'integer', unit: 'kB', values: ['1536kB', '1.5MB'] },
  { name: 'max_slot_wal_keep_size', type: 'integer', unit: 'MB', values: ['-1', ' -1'] },
  { name: 'wal_sender_timeout', type: 'integer', unit: 'ms', values: ['1min', '60s', '60000', '6e4'] },
  { name: 'vacuum_cost_delay', type: 'real', unit: 'ms', values: ['500us', '0.5'] },
  { name: 'log_file_mode', type: 'integer', unit: '', values: ['0640', '416'] },
  { name: 'fsync', type: 'bool', unit: '', values: ['on', 'Y', '1'] },
  { name: 'wal_compression', type: 'enum', unit: '', values: ['pglz', 'True'] },
  { name: 'datestyle', type: 'string', unit: '', values: ['ISO, MDY', 'iso,mdy'] },
])('equal values of $name get one spelling', ({ name, values, ...type }) => {
  for (const value of values) expect(spellSetting(name, value, type)).toBe(values[0]);
});
