// Software and settings that only one node lacks.
import { applicationLocale } from '../application.ts';
import { appendLine, removeFile, type Fault } from '../fault.ts';

const differences: readonly Omit<Fault, 'places'>[] = [
  { name: 'extension-missing', ...removeFile('$bin/../lib/citext.so'), named: /citext/ },
  { name: 'locale-missing', ...removeFile(`/usr/lib/locale/${applicationLocale}`), named: /locale|collation/i },
  { name: 'pg_ctl-missing', ...removeFile('$bin/pg_ctl'), named: /pg_ctl/ },
  { name: 'fence-agent-missing', ...removeFile('/usr/sbin/fence_vmware_soap'), named: /fence_vmware_soap|fence agent/ },
  { name: 'address-agent-missing', ...removeFile('/usr/lib/ocf/resource.d/heartbeat/IPaddr2'), named: /IPaddr2/ },
  {
    name: 'library-missing',
    ...appendLine('postgresql.auto.conf', 'shared_preload_libraries = pgaudit'),
    named: /pgaudit/,
  },
  { name: 'settings-invalid', ...appendLine('postgresql.conf', 'work_mem = 4 MB'), named: /postgresql\.conf/ },
];

export const software: readonly Fault[] = differences.map((fault) => ({
  ...fault,
  places: ['standby'],
  inPairs: 'first',
}));
