// The remedies that depend on who manages the servers. Pure.
import { act, type Remedy } from '../finding.ts';
import { formatAction } from '../../../meta/status/codes.ts';

export type ManagerRemedies = Readonly<
  Record<'restart' | 'clone' | 'switchToIntactCopy' | 'repairReplicationLogin', (node: string) => Remedy> &
    Record<'renewCertificate' | 'installCertificate', Remedy>
>;

export const regionRemedies: ManagerRemedies = {
  restart: (node) => act(formatAction('RESTART_PENDING', node)),
  clone: (node) => act(`cfha rejoin ${node} --clone`),
  switchToIntactCopy: (node) => ({
    kind: 'act',
    action: `cfha switchover --to ${node}, whose copy opens`,
    successor: node,
  }),
  repairReplicationLogin: (node) =>
    act(`repair the replication login on ${node}. With a region file: cfha apply REGION.yaml`),
  renewCertificate: act(formatAction('CERTIFICATE_EXPIRES')),
  installCertificate: act('cfha apply REGION.yaml'),
};

export const getRemedies = ({ remedies = regionRemedies }: { readonly remedies?: ManagerRemedies }): ManagerRemedies =>
  remedies;
