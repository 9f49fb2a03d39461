/**
 * The warning that goes with all advice to add an ACL. With `allow.everyone.if.no.acl.found`, a resource is open only
 * while it has no ACL at all, so an ACL for the exporter can lock out applications and even brokers. Kafka does not
 * report the value of that setting, and other authorizers have their own, so the warning is never left out.
 */

export const aclCaution =
  'Before you add an ACL, check allow.everyone.if.no.acl.found: if it is true, the first ACL on a resource locks out all other clients and brokers.'

/**
 * `acl` is, for example, `Describe on the cluster`. The warning comes first, so that a shortened text cannot keep the
 * advice and lose the warning.
 */
export function grantAdvice(acl: string): string {
  return `${aclCaution} If it is false, grant the exporter ${acl}.`
}
