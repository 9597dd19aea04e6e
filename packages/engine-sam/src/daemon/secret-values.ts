/** A variable with such a name is masked even if its value looks harmless. */
const SECRET_NAME = /PASS|PWD|PW(_|$)|SECRET|TOKEN|KEY|CRED|AUTH|SALT|(^|_)PIN(_|$)/i;
const SWITCH = /^(true|false|none|null)$/i;
/** Values that occur in ordinary output: a number or an IPv4 address, a short word, and absolute paths. */
const ORDINARY = /^(-?\d{1,10}(\.\d{1,10}){0,3}(:\d{1,5})?|[a-z]{1,12}|[A-Z]{1,12}|(\/[a-z\d_.:-]*)+)$/;

/**
 * Returns the values to mask in a program's output. Any value may be a password, so only those are left out whose
 * masking would garble the output, such as `1` or `production`.
 * @param variables each as `NAME=value`
 */
export function secretValues(variables: readonly string[]): string[] {
  return variables.flatMap((variable) => {
    const equals = variable.indexOf('=');
    const value = variable.slice(equals + 1);
    const harmless = SECRET_NAME.test(variable.slice(0, equals)) ? SWITCH : ORDINARY;
    return harmless.test(value) ? [] : value;
  });
}
