// Checks a CA that an administrator has named. Node.js takes an empty `ca` for none, and would then trust every public
// CA.
import { OperationalError } from '../processes/exec.ts';

/** The text of a file, or why it cannot be read. */
type FileContent = { readonly text: string } | { readonly problem: string };

/**
 * Returns the certificates of a CA. Throws `OperationalError` if there is none. `source` names the file in that error.
 */
export function requireCa(source: string, content: FileContent): string {
  if ('problem' in content) throw new OperationalError(`the CA ${source} ${content.problem}`);
  if (!hasCertificate(content.text)) throw new OperationalError(`the CA ${source} has no certificate in PEM form`);
  return content.text;
}

export function hasCertificate(text: string): boolean {
  // The agent's start-up snapshot contains this file, and must not load node:crypto.
  const { X509Certificate } = process.getBuiltinModule('node:crypto');
  try {
    new X509Certificate(text);
    return true;
  } catch {
    return false;
  }
}
