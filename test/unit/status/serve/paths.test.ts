import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { parseHealthRequest } from '../../../../status/serve/paths.ts';

const primary = { asks: 'role', primary: true, standby: undefined };
const standby = (condition: object) => ({ asks: 'role', primary: false, standby: condition });
const bytes = (atMost: number) => ({ lag: { unit: 'bytes', atMost } });

describe('what is asked', () => {
  it.each([
    ['/', primary],
    ['/primary', primary],
    ['/health', { asks: 'health' }],
    ['/standby', standby({})],
    ['/standby?lag=65536', standby(bytes(65536))],
    ['/standby?lag=1.5+kb', standby(bytes(1536))],
    ['/standby?lag=2min', standby({ lag: { unit: 'seconds', atMost: 120 } })],
    ['/standby?lag=16MB', standby(bytes(16777216))],
    ['/primary/', primary],
    ['/primary?', primary],
    ['/primary?check=1', primary],
    ['/health?lag=1', { asks: 'health' }],
    ['*', primary],
    ['http://db1:8008/primary', primary],
    ['HTTP://db1:8008', primary],
    ['http://db1:8008/?a', primary],
    ['http://[::1]/standby/?lag=10s', standby({ lag: { unit: 'seconds', atMost: 10 } })],
    ['/health#x', { asks: 'health' }],
    ['/read-write', primary],
    ['/leader', primary],
    ['/master', primary],
    ['/replica', standby({})],
    ['/replica?lag=10MB&replication_state=streaming', standby({ ...bytes(10_485_760), streams: true })],
    ['/replica?tag_zone=a', standby({ tag: 'zone' })],
    ['/replica?lag=1TB', standby(bytes(1_099_511_627_776))],
    ['/read-only?lag=1kB', { asks: 'role', primary: true, standby: bytes(1024) }],
    ['/readiness', { asks: 'role', primary: true, standby: { streams: true } }],
    [
      '/readiness?lag=5B&mode=write',
      { asks: 'role', primary: true, standby: { ...bytes(5), streams: true, ignoresReplay: true } },
    ],
    ['/standby-leader', { asks: 'role', primary: false, standby: undefined }],
    ['/liveness', { asks: 'liveness' }],
    ['/patroni', { asks: 'patroni' }],
    ['/standby?lag=10s', standby({ lag: { unit: 'seconds', atMost: 10 } })],
  ])('%s', (url, asks) => expect(parseHealthRequest(url)).toEqual(asks));

  it.each([
    ['/Primary', 404],
    ['//primary', 404],
    ['/primary/x', 404],
    ['http://primary/x', 404],
    ['ftp://db1/primary', 404],
    ['db1:8008', 404],
    ['/constructor', 404],
    ['/standby?lag=', 400],
    ['/standby?lag=-1', 400],
    ['/standby?lag=1m', 400],
    ['/standby?lag=1&lag=2', 400],
    ['/standby?slow=1', 400],
    ['/replica?replication_state=stopped', 400],
    ['/readiness?mode=x', 400],
    ['/standby?lag=1?', 400],
    [`/standby?lag=${'9'.repeat(400)}`, 400],
  ])('%s is answered with %i', (url, status) => expect(parseHealthRequest(url)).toMatchObject({ status }));

  it('whatever it is, it is answered', async () => {
    await fc.assert(
      fc.property(fc.webPath(), fc.string(), (path, query) => void parseHealthRequest(`${path}?${query}`)),
    );
  });
});
