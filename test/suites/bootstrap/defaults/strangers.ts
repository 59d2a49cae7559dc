// What cfha tells a host that it does not know.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Stage } from '../../../harness/region/stage.ts';
import { shell } from '../../../harness/region/words.ts';
import { addressOf } from '../../../harness/testbed/layout.ts';
import { untilFits } from '../../../harness/waiting.ts';

async function expectPrivateEndpoint(stage: Stage): Promise<void> {
  const ask = async (path: string): Promise<string> => {
    const options = ['-s', '--noproxy', '*', '-o', '/dev/null', '-w', '%{http_code}'];
    return (await stage.on('admin', ['curl', ...options, `http://${addressOf('db1')}:8008${path}`])).stdout;
  };
  const asSuperuser = await stage.on('db1', ['cfha', 'serve', '--install', '--user', 'postgres']);
  assert(asSuperuser.code === 2 && asSuperuser.stderr.includes('is a superuser'), asSuperuser.stderr);
  await shell(stage, 'db1', 'cfha serve --install');
  await untilFits(
    '/health answers',
    () => ask('/health'),
    (code) => code === '200',
  );
  for (const path of ['/ui', '/metrics', '/status', '/events']) assert.equal(await ask(path), '403', path);
  await shell(stage, 'db1', 'cfha serve --install --allow 10.77.0.0/24');
  await untilFits(
    '/metrics answers',
    () => ask('/metrics'),
    (code) => code === '200',
  );
}

/** Runs cfha at a terminal of a host that knows no key, and gives one answer to every question. */
async function answerAboutHostKeys(
  stage: Stage,
  answer: string,
): Promise<{ code: number | undefined; stdout: string }> {
  const empty = join(stage.region.folder, 'no-keys');
  writeFileSync(empty, '');
  const script = `mount --bind ${empty} /root/.ssh/known_hosts
for node in 1 2; do sleep 6; echo ${answer}; done | script -qefc '${stage.cfha} bootstrap ${stage.region.path} --plan' /dev/null`;
  return stage.on('admin', ['unshare', '--mount', 'sh', '-ec', script]);
}

export async function meetStrangers(stage: Stage): Promise<void> {
  const refused = await answerAboutHostKeys(stage, 'no');
  assert(refused.code === 2 && /authenticity of host[^]*verification failed/.test(refused.stdout), refused.stdout);
  const trusted = await answerAboutHostKeys(stage, 'yes');
  assert(trusted.code === 0 && trusted.stdout.includes('authenticity of host'), trusted.stdout);
  await stage.must('admin', [stage.cfha, 'bootstrap', stage.region.path]);
  await expectPrivateEndpoint(stage);
}
