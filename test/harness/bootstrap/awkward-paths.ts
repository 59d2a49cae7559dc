// The name of a folder that a shell, libpq, systemd or PostgreSQL misreads unless it is quoted.

export const awkwardName = "it's a, büro (1%p)";
