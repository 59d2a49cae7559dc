// The advice on reporting a defect, which is part of every message about an internal error.

export const defectReportAdvice =
  'Send this message and the archive of cfha report to the supplier of your package. For a vulnerability, follow SECURITY.md.';
