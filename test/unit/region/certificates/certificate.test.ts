import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import {
  authorityFolderPath,
  issueCertificates,
  findNodesNeedingCertificate,
  readIssuedCertificates,
} from '../../../../region/certificates/authority.ts';
import {
  listCertificateNames,
  findCertificateProblems,
  type Certificates,
  type NodeCertificate,
} from '../../../../region/certificates/certificate.ts';
import { certificatesCommand } from '../../../../bootstrap/certificates/command.ts';
import {
  listMissingCaFindings,
  listCertificateFindings,
} from '../../../../bootstrap/preflight/findings/certificates.ts';
import { inIpv6 } from '../../bootstrap/pretend-addresses.ts';
import { aContext, aFile, aSpec, PretendHosts } from '../../bootstrap/pretend-hosts.ts';

const spec = aSpec({ tls: { issue: 'internal' } });
const names = ['db1', '10.77.0.11', '10.77.0.100'];
const day = 86_400_000;
const now = new Date();

let folder: string;
let issued: Certificates;
/** Of another CA. */
let other: NodeCertificate;

async function issueIn(name: string): Promise<Certificates> {
  const result = await issueCertificates(spec, join(folder, name));
  if ('failed' in result) throw new Error(result.failed);
  return result.certificates;
}

const certificateOf = (certificates: Certificates, node = 'db1'): NodeCertificate => {
  const found = certificates[node];
  if (found === undefined) throw new Error(`no certificate for ${node}`);
  return found;
};

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'cfha-certificates-'));
  issued = await issueIn('own');
  other = certificateOf(await issueIn('other'));
});
afterAll(() => rmSync(folder, { recursive: true }));

const keyIn = (pem: string): string => pem.slice(pem.indexOf('-----BEGIN PRIVATE'));
const certIn = (pem: string): string => pem.slice(0, pem.indexOf('-----BEGIN PRIVATE'));

describe('a certificate that cfha issues', () => {
  it('fits its node in the eyes of every libpq, and so does no other one', () => {
    const { ca, pem } = certificateOf(issued);
    const wanted = {
      names: listCertificateNames(spec, spec.nodes[0] ?? never()),
      authorities: [ca],
      at: now,
      comparesNamesOnly: true,
    };
    expect(wanted.names).toEqual(names);
    expect(findCertificateProblems({ ca, pem }, wanted)).toEqual([]);
    expect(findCertificateProblems(certificateOf(issued, 'db2'), wanted)).toEqual([
      expect.stringMatching(/^the certificate lacks db1, 10.77.0.11$/),
      expect.stringContaining('the certificate lacks 10.77.0.11 as DNS names'),
    ]);
  });

  it('fits IPv6 addresses, and names with a domain and capital letters', async () => {
    const nodes = inIpv6.nodes.map((node, i) => ({ ...node, name: ['DB1.Example.com', 'Db-2'][i] ?? '' }));
    const six = aSpec({ ...inIpv6, nodes, tls: { issue: 'internal' } });
    const result = await issueCertificates(six, join(folder, 'ipv6'));
    if ('failed' in result) throw new Error(result.failed);
    const { ca, pem } = certificateOf(result.certificates, 'DB1.Example.com');
    const wanted = {
      names: ['DB1.Example.com', 'fd00:77::11', 'fd00:77::100'],
      authorities: [ca],
      at: now,
      comparesNamesOnly: true,
    };
    expect(findCertificateProblems({ ca, pem }, wanted)).toEqual([]);
    expect(findCertificateProblems({ ca, pem }, { ...wanted, names: ['fd00:77::12'] })).toEqual([
      expect.stringMatching(/^the certificate lacks fd00:77::12$/),
      expect.anything(),
    ]);
  });

  it('is in a folder that only its owner can read', () => {
    const place = authorityFolderPath(spec, join(folder, 'own'));
    const modes = ['', 'ca.crt', 'ca.key', 'db1.pem', 'db2.pem'].map(
      (name) => statSync(join(place, name)).mode & 0o777,
    );
    expect(modes).toEqual([0o700, 0o600, 0o600, 0o600, 0o600]);
  });

  it('stays until a name changes or its last 30 days begin, and the CA stays', async () => {
    expect(findNodesNeedingCertificate(spec, issued)).toEqual([]);
    const moved = { ...spec, vip: { address: '10.77.0.101', prefix: 24, more: [] } };
    expect(findNodesNeedingCertificate(moved, issued)).toEqual(['db1', 'db2']);
    const again = await issueIn('own');
    expect(again).toEqual(issued);
  });

  it('is not issued by a new CA where only the key of the CA is missing', async () => {
    await issueIn('keyless');
    const place = authorityFolderPath(spec, join(folder, 'keyless'));
    rmSync(join(place, 'ca.key'));
    rmSync(join(place, 'db1.pem'));
    await expect(issueCertificates(spec, join(folder, 'keyless'))).resolves.toEqual({
      failed: expect.stringContaining('ca.key'),
    });
    expect(readIssuedCertificates(spec, join(folder, 'keyless'))['db1']).toMatchObject({ pem: '' });
  });
});

function never(): never {
  throw new Error('a region has nodes');
}

describe('a certificate of an administrator', () => {
  type Change = (own: NodeCertificate) => { certificate?: NodeCertificate; at?: Date; names?: readonly string[] };
  it.each<readonly [string, Change]>([
    ['the file has no certificate in PEM form', (own) => ({ certificate: { ...own, pem: keyIn(own.pem) } })],
    ['there is no private key in PEM form', (own) => ({ certificate: { ...own, pem: certIn(own.pem) } })],
    [
      'the private key belongs to another certificate',
      (own) => ({ certificate: { ...own, pem: certIn(own.pem) + keyIn(other.pem) } }),
    ],
    ['the certificate is not valid before', () => ({ at: new Date(now.getTime() - 2 * day) })],
    ['the certificate expired on', () => ({ at: new Date(now.getTime() + 900 * day) })],
    ['the CA has not signed the certificate', () => ({ certificate: other })],
    ['the certificate lacks db9, 10.9.9.9', () => ({ names: [...names, 'db9', '10.9.9.9'] })],
  ])('is refused: %s', (because, change) => {
    const own = certificateOf(issued);
    const { certificate = own, ...wanted } = change(own);
    const problems = findCertificateProblems(certificate, { names, at: now, authorities: [own.ca], ...wanted });
    expect(problems[0]).toContain(because);
  });

  it('may have an intermediate CA, whose certificate follows, and must be for servers', () => {
    const place = mkdtempSync(join(folder, 'chain-'));
    const openssl = (...argv: readonly string[]) => execFileSync('openssl', argv, { cwd: place, stdio: 'pipe' });
    const extensions = {
      middle: 'basicConstraints=critical,CA:true',
      leaf: 'subjectAltName=DNS:db1',
      client: 'subjectAltName=DNS:db1\nextendedKeyUsage=clientAuth',
    };
    const make = (name: keyof typeof extensions, by: string): string => {
      writeFileSync(join(place, `${name}.ext`), extensions[name]);
      openssl(
        'req',
        '-new',
        '-newkey',
        'ec',
        '-pkeyopt',
        'ec_paramgen_curve:prime256v1',
        '-nodes',
        '-subj',
        `/CN=${name}`,
        '-keyout',
        `${name}.key`,
        '-out',
        `${name}.csr`,
      );
      openssl(
        'x509',
        '-req',
        '-in',
        `${name}.csr`,
        '-CA',
        `${by}.crt`,
        '-CAkey',
        `${by}.key`,
        '-set_serial',
        '7',
        '-days',
        '9',
        '-extfile',
        `${name}.ext`,
        '-out',
        `${name}.crt`,
      );
      return readFileSync(join(place, `${name}.crt`), 'utf8');
    };
    openssl(
      'req',
      '-x509',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:prime256v1',
      '-nodes',
      '-subj',
      '/CN=root',
      '-days',
      '9',
      '-keyout',
      'root.key',
      '-out',
      'root.crt',
    );
    const ca = readFileSync(join(place, 'root.crt'), 'utf8');
    const [middle, leaf, client] = [make('middle', 'root'), make('leaf', 'middle'), make('client', 'root')];
    const key = (name: string) => readFileSync(join(place, `${name}.key`), 'utf8');
    const wanted = { names: ['db1'], authorities: [ca], at: new Date(Date.now() + 1000) };
    expect(findCertificateProblems({ ca, pem: leaf + middle + key('leaf') }, wanted)).toEqual([]);
    expect(findCertificateProblems({ ca, pem: leaf + key('leaf') }, wanted)).toEqual([
      'the CA has not signed the certificate',
    ]);
    expect(findCertificateProblems({ ca, pem: client + key('client') }, wanted)).toEqual([
      'the certificate is not issued for servers (serverAuth)',
    ]);
  });

  it('is reported with every defect of every node at once', () => {
    const files = { ca: 'ca.crt', cert: 'db.crt', key: 'db.key' };
    const own = aSpec({ nodes: aFile.nodes.map((node) => ({ ...node, tls: files })) });
    const found = listCertificateFindings(aContext(own), {
      certificates: { db1: certificateOf(issued, 'db2'), db2: other },
      at: now,
      locateKey: (path) => `at ${path}`,
    });
    expect(found[0]).toHaveProperty('file', 'db.crt (at nodes[0].tls.cert)');
    expect(found.map((one) => [one.code, 'host' in one && one.host, 'because' in one && one.because])).toEqual([
      ['CERTIFICATE_UNUSABLE', 'db1', 'the CA has not signed the certificate'],
      ['CERTIFICATE_UNUSABLE', 'db1', 'the certificate lacks db1, 10.77.0.11'],
      ['CERTIFICATE_UNUSABLE', 'db2', 'the CA has not signed the certificate'],
      ['CERTIFICATE_UNUSABLE', 'db2', 'the certificate lacks db2, 10.77.0.12'],
    ]);
  });
});

describe('the folder of the CA', () => {
  it('must be here if the nodes trust a CA', () => {
    const context = aContext(spec);
    const hosts = new PretendHosts(context);
    expect(listMissingCaFindings(context, {}, hosts.facts)).toEqual([]);
    hosts.host('db2').files = { '/var/lib/postgresql/.cfha/ca.pem': { sha256: 'a', mode: '0600', owner: 'postgres' } };
    expect(listMissingCaFindings(context, {}, hosts.facts)).toEqual([
      { code: 'CA_ELSEWHERE', host: 'db2', folder: 'dc1-tls' },
    ]);
    expect(listMissingCaFindings(context, issued, hosts.facts)).toEqual([]);
  });
});

describe('cfha certificates', () => {
  it('prints the expiry of each node, and renews all', async () => {
    const place = mkdtempSync(join(folder, 'command-'));
    for (const name of ['fencing', 'replication', 'owner'])
      writeFileSync(join(place, `${name}.password`), 'x\n', { mode: 0o600 });
    const file = join(place, 'region.yaml');
    const run = async (content: object, renew = false, newCa = false) => {
      writeFileSync(file, JSON.stringify(content));
      const said: string[] = [];
      const output = { out: (text: string) => void said.push(text), err: (text: string) => void said.push(text) };
      return [
        await certificatesCommand({ file, renew, newCa, plan: false, yes: false, json: false }, output),
        said.join(''),
      ];
    };
    const internal = { ...aFile, tls: { issue: 'internal' } };
    expect(await run(aFile)).toEqual([2, expect.stringContaining('has no certificates: set tls: { issue: internal }')]);
    expect(await run(internal)).toEqual([
      0,
      expect.stringMatching(/^db1 +no certificate yet[^]*\ndb2 +no certificate/),
    ]);
    const dates =
      /^(\d\. .*\n)*db1 +expires on 20..-..-.., in 82[34] days\ndb2 +expires on 20..-..-.., in 82[34] days\n/;
    expect(await run(internal, true)).toEqual([2, expect.stringContaining('has no CA. Copy the folder')]);
    expect(await run(internal, false, true)).toEqual([0, expect.stringMatching(dates)]);
    expect(await run(internal, false, true)).toEqual([2, expect.stringContaining('has a CA already')]);
    expect(await run(internal, true)).toEqual([0, expect.stringMatching(dates)]);
    expect(await run(internal)).toEqual([0, expect.stringMatching(dates)]);
  });
});
