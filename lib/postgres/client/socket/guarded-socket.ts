// Limits what a server can send in a session, because an impostor may listen at the server's address. Each answer has a
// size limit. Data that violate PostgreSQL's protocol close the connection, and do not crash this process.
import type { EventEmitter } from 'node:events';
import { Socket } from 'node:net';
import { formatSize } from '../../../units/size.ts';
import { AuthenticationReader, formatAuthRefusal, type PasswordMethod } from '../authentication.ts';

/** The error of a session that was ended because the server has sent invalid data or too much data. */
export class InvalidServerDataError extends Error {
  override readonly name = 'InvalidServerDataError';
}

/**
 * The error of a session that was ended because the server requested a password by a forbidden method. No password was
 * sent.
 */
export class ForbiddenAuthMethodError extends Error {
  override readonly name = 'ForbiddenAuthMethodError';
}

type SocketLimits = {
  /** The size limit of one answer in bytes. */
  readonly maxBytes: number;
  readonly passwords: PasswordMethod;
  /** The server's address, for error messages. */
  readonly where: string;
};

/**
 * A socket that closes itself if the server sends too much data, violates the protocol or requests a forbidden
 * authentication method.
 */
export class GuardedSocket extends Socket {
  readonly #guard: SocketLimits;
  /**
   * Checks authentication requests even after the login, because the package pg answers a password request at any time.
   */
  #authentication: AuthenticationReader;
  #bytes = 0;
  #isAbandoned = false;

  constructor(guard: SocketLimits) {
    super();
    this.#guard = guard;
    this.#authentication = new AuthenticationReader(guard.passwords);
  }

  /** Starts to count the bytes of a new answer. */
  resetByteCount(): void {
    this.#bytes = 0;
  }

  /** Delivers no more data, and closes the connection as soon as any arrive. */
  closeAtNextByte(): void {
    this.#isAbandoned = true;
  }

  /**
   * Applies the limits to the decrypted data of this connection. After TLS has started, this socket itself emits no
   * more data.
   */
  guardDecrypted(secure: EventEmitter): void {
    this.#authentication = new AuthenticationReader(this.#guard.passwords);
    const emit = secure.emit.bind(secure);
    secure.emit = (name: string | symbol, ...values: unknown[]) =>
      name === 'data' ? this.#receive(values[0], () => emit(name, ...values)) : emit(name, ...values);
  }

  override emit(name: string | symbol, ...values: unknown[]): boolean {
    return name === 'data' ? this.#receive(values[0], () => super.emit(name, ...values)) : super.emit(name, ...values);
  }

  #receive(data: unknown, deliver: () => boolean): boolean {
    if (this.#isAbandoned) this.destroy();
    if (this.destroyed) return false;
    const problem = data instanceof Uint8Array ? this.#problemIn(data) : undefined;
    if (problem !== undefined) return this.#refuse(problem);
    try {
      return deliver();
    } catch (error) {
      if (error instanceof InvalidServerDataError) return this.#refuse(error);
      return this.#refuse(
        new InvalidServerDataError(
          `the server’s answer violates PostgreSQL’s protocol: ${error instanceof Error ? error.message : String(error)}`,
        ),
      );
    }
  }

  #problemIn(data: Uint8Array): Error | undefined {
    const { maxBytes, passwords, where } = this.#guard;
    this.#bytes += data.byteLength;
    if (this.#bytes > maxBytes) return new InvalidServerDataError(`the server sent more than ${formatSize(maxBytes)}`);
    const problem = this.#authentication.read(data);
    if (problem === undefined) return undefined;
    return 'insecure' in problem
      ? new ForbiddenAuthMethodError(formatAuthRefusal(where, problem.insecure, passwords))
      : new InvalidServerDataError(problem.unreadable);
  }

  #refuse(error: Error): false {
    this.destroy(error);
    return false;
  }
}
