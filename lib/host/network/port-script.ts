// The test of a TCP port for shell scripts. bash connects, because a host may lack nc.

/**
 * With the arguments HOST PORT, succeeds if the port accepts a connection. The command sends no byte, and has no time
 * limit.
 */
export const tryPortCommand = `bash -c 'exec 3<>"/dev/tcp/$1/$2"' try`;
