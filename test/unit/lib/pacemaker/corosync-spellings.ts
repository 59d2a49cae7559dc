// One corosync.conf in the many spellings that mean the same to Corosync.
import * as fc from 'fast-check';

const lines = `totem {
version: 2
cluster_name: 007 # "a"
token: 1000
interface {
linknumber: 0
knet_pong_count: 4
}
}
nodelist {
node {
name: db1
nodeid: 1
ring0_addr: 127.0.0.1
}
node {
name: db2
nodeid: 2
ring0_addr: 127.0.0.2
}
}
quorum {
provider: corosync_votequorum
two_node: 1
}
system {
sched_rr: no
move_to_root_cgroup: no
allow_knet_handle_fallback: yes
}
totem {
token: 4000
}`.split('\n');

export const meaning = {
  name: '007 # "a"',
  token: 4000,
  links: { 0: { linknumber: '0', knet_pong_count: '4' } },
  nodes: [
    { name: 'db1', address: '127.0.0.1' },
    { name: 'db2', address: '127.0.0.2' },
  ],
  twoNode: true,
  waitForAll: true,
};

const blanks = fc.constantFrom('', ' ', '\t', '  \t');
const style = fc.record({
  comment: fc.constantFrom('', '\n', '# token: 9\n', '\t#old {\r\n', ' # } büro\n'),
  outer: blanks,
  inner: blanks,
  brace: fc.constantFrom('{', ' {', ': {'),
  sign: fc.constantFrom('', '0', '+'),
  end: fc.constantFrom('\n', '\r\n'),
});

const spell = (line: string): fc.Arbitrary<string> =>
  style.map(({ comment, outer, inner, brace, sign, end }) => {
    const text = line
      .replace(/(?<=: )(?=\d+$)/, sign)
      .replace(': ', `${inner}:${outer}`)
      .replace(' {', brace);
    return comment + outer + text + inner + end;
  });

export const spellings: fc.Arbitrary<string> = fc
  .tuple(fc.tuple(...lines.map(spell)), fc.boolean())
  .map(([spelt, hasFinalNewline]) => spelt.join('').slice(0, hasFinalNewline ? undefined : -1));
