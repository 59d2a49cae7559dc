// The playbook of docs/build/automation.md, run by ansible-playbook on the administrator's host.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { root } from '../../harness/checkout.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { expect } from '../../harness/waiting.ts';

/** Returns the first block of code after a text in docs/build/automation.md. */
function findBlock(after: string): string {
  const page = readFileSync(join(root, 'docs/build/automation.md'), 'utf8');
  const [, rest] = page.split(after);
  const block = /```yaml\n([^`]*)```/.exec(rest ?? '')?.[1];
  expect(block !== undefined, `docs/build/automation.md has no code after "${after}"`);
  return block;
}

type Goal = Readonly<{ id: string; lacks: readonly string[] }>;
export type PlayResult = Readonly<{ code: number; text: string; changed: boolean; goals: readonly Goal[] }>;
export type Playbook = Readonly<{
  /** The region file that the role writes. */
  file: string;
  secrets: readonly string[];
  run: (...options: readonly string[]) => Promise<PlayResult>;
}>;

/** Writes the playbook with the region of the testbed, and its passwords encrypted. */
export async function writePlaybook(stage: Stage): Promise<Playbook> {
  const folder = join(stage.region.folder, 'playbook');
  mkdirSync(folder, { recursive: true });
  const write = (name: string, text: string): void => writeFileSync(join(folder, name), text, { mode: 0o600 });
  const file = join(folder, 'made/region.yaml');
  const { vcenter, replicator, cloudforms } = stage.region.passwords;
  const secrets = {
    FENCING_PASSWORD: vcenter.secret,
    REPLICATION_PASSWORD: replicator.secret,
    OWNER_PASSWORD: cloudforms.secret,
  };
  const region = [vcenter, replicator, cloudforms].reduce(
    (text, { file: name }, i) => text.replace(`{ file: ${name} }`, `{ env: ${Object.keys(secrets)[i] ?? ''} }`),
    stage.region.text,
  );
  write('site.yml', findBlock('`site.yml`:'));
  write(
    'region.yml',
    stringify({
      cfha_executable: stage.cfha,
      cfha_path: join(folder, 'cfha'),
      cfha_file: file,
      cfha_region: parse(region) as unknown,
    }),
  );
  write('secrets.yml', stringify({ cfha_secrets: secrets }));
  write('vault.password', 'of-the-vault\n');
  const environment = {
    ANSIBLE_ROLES_PATH: join(root, 'packaging/ansible/roles'),
    ANSIBLE_VAULT_PASSWORD_FILE: join(folder, 'vault.password'),
    ANSIBLE_CALLBACKS_ENABLED: 'tree',
    ANSIBLE_CALLBACK_TREE_DIR: join(folder, 'results'),
    ANSIBLE_LOCAL_TEMP: join(folder, 'tmp'),
    HOME: '/root',
  };
  const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
  const ansible = (...argv: readonly string[]) => stage.on('admin', ['env', '-C', folder, ...variables, ...argv]);
  const encrypted = await ansible('ansible-vault', 'encrypt', 'secrets.yml');
  expect(encrypted.code === 0, encrypted.stderr);
  return {
    file,
    secrets: Object.values(secrets),
    run: async (...options) => {
      const { code, stdout, stderr } = await ansible('ansible-playbook', 'site.yml', ...options);
      const result = JSON.parse(readFileSync(join(folder, 'results/localhost'), 'utf8')) as Partial<PlayResult>;
      const text = `$ ansible-playbook site.yml ${options.join(' ')}\n${stdout}${stderr}`;
      stage.say(text);
      return { code, text, changed: !stdout.includes('changed=0 '), goals: result.goals ?? [] };
    },
  };
}
