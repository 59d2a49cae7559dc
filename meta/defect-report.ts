// The advice that every message about an internal error gives.

export const defectReportAdvice =
  'Send this message and the archive of cfha report to the supplier of your package. For a vulnerability, follow SECURITY.md.';
