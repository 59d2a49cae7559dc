/** Where Pacemaker saves the CIB, without its status. The directory belongs to hacluster. */
export const savedCibDirectory = '/var/lib/pacemaker/cib';

export const savedCibFile = `${savedCibDirectory}/cib.xml`;
