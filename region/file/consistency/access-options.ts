// Checks that the options of an access rule suit its method. In the preflight, the installed PostgreSQL checks their
// values.
// https://www.postgresql.org/docs/current/auth-methods.html
import { formatSuggestion } from '../../../lib/config-file/values.ts';
import type { Problem } from '../../../lib/config-file/yaml-file.ts';
import { findClosestWord } from '../../../lib/host/did-you-mean.ts';
import { selectMethod } from '../../access/access-line.ts';
import type { AccessKeys } from '../schema/access.ts';

type Rule = { readonly path: string; readonly type: string; readonly keys: AccessKeys };

const tlsOptions = ['clientcert', 'clientname'];
/** Each of these tells how a role is found in the directory. */
const ldapModeOptions = ['ldapbasedn', 'ldapprefix', 'ldapsuffix', 'ldapurl'];
const ldapServerOptions = ['ldapserver', 'ldapport', 'ldapscheme', 'ldaptls'];
const ldapSearchOptions = ['ldapbinddn', 'ldapsearchattribute', 'ldapsearchfilter'];

const optionsByMethod: ReadonlyMap<string, readonly string[]> = new Map([
  ['cert', ['map']],
  ['peer', ['map']],
  ['ident', ['map']],
  ['gss', ['map', 'krb_realm', 'include_realm']],
  ['pam', ['pamservice', 'pam_use_hostname']],
  ['ldap', [...ldapServerOptions, ...ldapModeOptions, ...ldapSearchOptions]],
  ['radius', ['radiusservers', 'radiusports', 'radiusidentifiers']],
]);

/** A rule with the method needs at least one of the options. */
const requiredOptions: ReadonlyMap<string, readonly string[]> = new Map([
  ['ldap', ldapModeOptions],
  ['radius', ['radiusservers']],
]);

export function findOptionProblems(rule: Rule): Problem[] {
  return [...findUnsuitableOptions(rule), ...findMissingOptions(rule), ...findPasswordProblems(rule)];
}

function findUnsuitableOptions({ path, type, keys }: Rule): Problem[] {
  const method = selectMethod(keys);
  const known = [...(optionsByMethod.get(method) ?? []), ...(type === 'hostssl' ? tlsOptions : [])];
  return Object.keys(keys.options)
    .filter((name) => !known.includes(name))
    .map((name) => ({
      path: `${path}.options.${name}`,
      given: `the option ${name}`,
      expected: tlsOptions.includes(name)
        ? 'this option only with TLS: in a region with the key tls, and a rule of the type hostssl'
        : `an option of the method ${method}, which has ${known.join(', ') || 'none'}${formatSuggestion(findClosestWord(name, known))}`,
    }));
}

function findMissingOptions({ path, keys }: Rule): Problem[] {
  const method = selectMethod(keys);
  const required = requiredOptions.get(method);
  if (required === undefined || required.some((name) => Object.hasOwn(keys.options, name))) return [];
  return [
    { path: `${path}.method`, given: method, expected: `this method only with the option ${required.join(' or ')}` },
  ];
}

function findPasswordProblems({ path, keys: { method, password } }: Rule): Problem[] {
  if (method === 'ldap' || (method === 'radius') === (password !== undefined)) return [];
  return password === undefined
    ? [
        {
          path: `${path}.method`,
          given: 'radius',
          expected: 'this method only with the shared secret in the key password',
        },
      ]
    : [{ path: `${path}.password`, given: 'a password', expected: 'this key only with the method ldap or radius' }];
}
