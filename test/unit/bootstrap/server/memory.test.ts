import { totalmem } from 'node:os';
import { describe, expect, it } from '@jest/globals';
import { formatServerSettings } from '../../../../bootstrap/server/server-settings.ts';
import type { Exec } from '../../../../lib/host/processes/exec.ts';
import { resolveMemory } from '../../../../bootstrap/server/memory/choice.ts';
import { memoryCall } from '../../../../bootstrap/server/memory/measurement.ts';
import { aFile, aSpec } from '../pretend-hosts.ts';

const specWith = (keys: object) => aSpec({ postgres: { ...aFile.postgres, ...keys } });
const format = (keys: object): string => formatServerSettings(specWith(keys), { home: '' });

describe('postgres.memory', () => {
  it('gives defaults, which explicit settings replace', () => {
    expect(format({})).not.toMatch(/memory|shared_buffers/);
    expect(format({ memory: '16GB' })).toMatch(/shared_buffers = '4096MB'\n.*'12288MB'\n.*'1024MB'\nwork_mem = '20MB'/);
    const explicit = format({ memory: '16GB', settings: { shared_buffers: '1GB', max_connections: 1000 } });
    expect(explicit.match(/^(shared_buffers|work_mem).*/gm)).toEqual(["work_mem = '4MB'", "shared_buffers = '1GB'"]);
  });

  it.each([
    ['a new region', [], [16000, 8000], 8000],
    ['another kernel', [16000], [15700, 15900], 16000],
    ['a further node of half the size', [16000], [16000, 16000, 7800], 16000],
    ['a further node that is far smaller', [16000], [16000, 16000, 4000], 4000],
    ['one enlarged node', [16000], [16000, 64000], 16000],
    ['enlarged nodes', [16000], [32000, 64000], 32000],
    ['an interrupted change', [16000, 32000], [31900, 32000], 32000],
  ])('is chosen for %s', (_, recorded, sizes, chosen) => {
    const records = [{ data: '/other', size: 15000 }, ...recorded.map((size) => ({ data: '/data', size }))];
    const nodes = sizes.map((usable) => ({ usable, records }));
    expect(resolveMemory(specWith({ memory: 'auto' }), nodes, '/data').postgres.memory).toBe(`${chosen}MB`);
    expect(resolveMemory(specWith({ memory: '1GB' }), nodes, '/data').postgres.memory).toBe('1GB');
  });

  it('is measured with the limit of the unit, and read back from cfha.conf', async () => {
    const measure = async (limit: string) => {
      const outputs = new Map([
        ['systemctl', `Id=pacemaker.service\nMemoryMax=${limit}\n`],
        ['getent', 'postgres:x:26:26::/:/bin/sh\n'],
      ]);
      const exec: Exec = ({ argv }) =>
        Promise.resolve({ code: 0, stdout: outputs.get(argv[0]) ?? format({ memory: '2GB' }), stderr: '' });
      return memoryCall.run({ data: '/a b' }, { exec, say: () => undefined });
    };
    expect(await measure('134217728')).toEqual({ usable: 128, records: [{ data: '/a b', size: 2048 }] });
    expect((await measure('infinity')).usable).toBeLessThanOrEqual(totalmem() / 2 ** 20);
  });
});
