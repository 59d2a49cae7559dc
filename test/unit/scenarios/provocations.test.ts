import { describe, expect, it } from '@jest/globals';
import { preflightErrors, preflightNotes, preflightWarnings } from '../../../region/messages.ts';
import { isSentence } from '../../harness/bootstrap/findings.ts';
import {
  ofAdoption,
  ofApplication,
  ofBackups,
  ofConfiguration,
  ofDisks,
  ofMoves,
  ofNodeChanges,
  ofNodeRoles,
  ofPlannedChanges,
  ofPrograms,
  ofReplacement,
  ofSbd,
  ofSites,
  ofSources,
  ofTls,
  ofDefaults,
  ofUnitTests,
  ofUpgrade,
  provocations,
} from '../../harness/bootstrap/provocations.ts';

describe('what the preflight may find', () => {
  it('is provoked on the testbed', () => {
    const provoked = [
      ...provocations.flatMap(({ all }) => all.map(({ code }) => code)),
      ...ofBackups,
      ...ofDisks,
      ...ofSbd,
      ...ofAdoption,
      ...ofApplication,
      ...ofPlannedChanges,
      ...ofPrograms,
      ...ofReplacement,
      ...ofMoves,
      ...ofNodeChanges,
      ...ofSites,
      ...ofNodeRoles,
      ...ofSources,
      ...ofTls,
      ...ofDefaults,
      ...ofUnitTests,
      ...ofConfiguration,
      ...ofUpgrade,
    ];
    expect([...new Set(provoked)].toSorted()).toEqual(
      Object.keys({ ...preflightErrors, ...preflightWarnings, ...preflightNotes }).toSorted(),
    );
  });

  it('is not undone by another provocation of the same run that overwrites the same file', () => {
    const overwritten = provocations.flatMap(({ all }) =>
      (['here', 'there'] as const).flatMap((node) => {
        const files = all.flatMap((one) => [...new Set(one[node]?.match(/(?<= >)\/(?!dev\/)[^\s;]+/g))]);
        return files.filter((file, n) => files.indexOf(file) < n);
      }),
    );
    expect(overwritten).toEqual([]);
  });

  it.each([
    ['db1: it is 15.3 (beta)', 'db1: it is … (beta)', true],
    ['db1: it is 15.3', 'db1: it is …', true],
    ['db2: it is 15.3', 'db1: it is …', false],
    ['db1: it is 1543', 'db1: it is 15.3', false],
    ['db1: it is 15.3, and more', 'db1: it is 15.3', false],
  ])('and says, as "%s", is compared with "%s"', (says, expected, same) => {
    expect(isSentence(says, expected)).toBe(same);
  });
});
