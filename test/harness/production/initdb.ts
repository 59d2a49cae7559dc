// The options of initdb with which a production database is made.
import { ensureGermanLocale, germanLocale } from '../postgres/locale.ts';
import { chance, pick, type Random } from '../random.ts';

/** `since`: the first version that has these options. An earlier one gets those of `C.UTF-8`. */
const locales = {
  'C.UTF-8': { since: 0, options: ['--locale=C.UTF-8', '-EUTF8'] },
  German: { since: 0, options: [`--locale=${germanLocale}`, '--lc-messages=C', '-EUTF8'] },
  LATIN1: { since: 0, options: ['--locale=C', '-ELATIN1'] },
  SQL_ASCII: { since: 0, options: ['--locale=C', '-ESQL_ASCII'] },
  ICU: { since: 15, options: ['--locale=C.UTF-8', '-EUTF8', '--locale-provider=icu', '--icu-locale=sv-SE'] },
  builtin: { since: 17, options: ['--locale=C.UTF-8', '-EUTF8', '--locale-provider=builtin'] },
} as const;

export type InitdbChoices = Readonly<{
  segmentMb: number;
  locale: keyof typeof locales;
  hasGroupAccess: boolean;
  /** With another name, postgres is a second superuser. */
  superuser: string;
}>;

export const usualInitdbChoices: InitdbChoices = {
  segmentMb: 2,
  locale: 'C.UTF-8',
  hasGroupAccess: false,
  superuser: 'postgres',
};

/**
 * Each switch of the WAL writes a whole segment. So large segments are rare, and only a demand selects more than 64 MB.
 */
export function drawInitdbChoices(random: Random): InitdbChoices {
  return {
    segmentMb: pick(random, [1, 1, 1, 2, 2, 4, 8, 16, 32, 64]),
    locale: pick(random, Object.keys(locales) as InitdbChoices['locale'][]),
    hasGroupAccess: chance(random, 1 / 2),
    superuser: pick(random, ['postgres', 'Site Admin']),
  };
}

/** Returns the options, and generates a locale that they need. */
export function prepareInitdbOptions(choices: InitdbChoices, major: number): readonly string[] {
  const { segmentMb, locale, hasGroupAccess, superuser } = choices;
  if (locale === 'German') ensureGermanLocale();
  // PostgreSQL 16 comes from conda-forge, which builds it without ICU.
  const isMissing = major < locales[locale].since || (locale === 'ICU' && major === 16);
  return [
    ...locales[isMissing ? 'C.UTF-8' : locale].options,
    ...(hasGroupAccess ? ['--allow-group-access'] : []),
    `--wal-segsize=${segmentMb}`,
    `--username=${superuser}`,
  ];
}
