// Where cfha is installed on a node.

export const executablePath = '/usr/sbin/cfha';
