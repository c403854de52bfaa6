namespace Moldau.Client.Admin;

/// <summary>Represents whether a principal may do an operation on a resource. See <see cref="AclAdmin.CheckAsync"/>.</summary>
/// <param name="IsAllowed">Whether a request of the principal is allowed from at least one address.</param>
/// <param name="IsExact">
/// Whether the broker's authorizer has decided. Otherwise only the ACLs were evaluated, and a principal whom they do not allow may still
/// be a super user, or be allowed by <c>allow.everyone.if.no.acl.found</c>.
/// </param>
public readonly record struct AccessDecision(bool IsAllowed, bool IsExact);
