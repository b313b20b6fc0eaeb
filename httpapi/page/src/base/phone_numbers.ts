// Finds telephone numbers in text. A run of digits counts only in a usual form, so dates and amounts stay text.

const digits = /(?<![\p{L}\d#./-])[+(]?\d(?:(?:[ ./-]|\) ?| ?\(| [/-] )?\d)+(?![\p{L}\d]|[:,]\d)/gu;
const date = /^\d\d?[./-]\d\d?[./-](\d{4}|\d\d )/;

const forms = [
  /^\+(\D*\d){8,15}$/, // +43 1 555 0142
  /^\(?0(\D*\d){8,14}$/, // 030 5550142
  /^(\(\d{3}\) ?|\d{3}[.-])\d{3}[.-]\d{4}$/, // (212) 555-0142
  /^[6-9]\d\d(( \d{3}){2}|( \d\d){3})$/, // 612 345 678
];

/** phoneNumbers returns each telephone number of a text as it is written, and as it is dialled. */
export function phoneNumbers(text: string): [written: string, dialled: string][] {
  return (text.match(digits) ?? [])
    .filter((run) => !date.test(run) && forms.some((form) => form.test(run)))
    .map((run) => [run, run.replace(/^(\+.*)\(0\)/, "$1").replace(/[^+\d]/g, "")]);
}
