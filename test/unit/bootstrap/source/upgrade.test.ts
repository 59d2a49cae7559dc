import { expect, it } from '@jest/globals';
import { dropLibrary } from '../../../../bootstrap/source/upgrade/new-server.ts';

it('drops only the missing library from the inherited settings', () => {
  const lines = ["a.b = 'gone'", `shared_preload_libraries = 'one, "gone",two'`];
  expect(dropLibrary(lines, 'gone')).toEqual(["a.b = 'gone'", "shared_preload_libraries = 'one,two'"]);
  expect(dropLibrary(lines, 'other')).toBeUndefined();
  expect(dropLibrary(["shared_preload_libraries = ''"], undefined)).toBeUndefined();
});
