// The test of a TCP port for shell scripts. bash connects, because a host may lack nc.

/** A command with the arguments HOST PORT, which succeeds if the port accepts a connection. It sends no byte, and has no time limit. */
export const tryPortCommand = `bash -c 'exec 3<>"/dev/tcp/$1/$2"' try`;
