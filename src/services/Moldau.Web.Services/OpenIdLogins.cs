using Moldau.Hosting.Services.Web;

namespace Moldau.Web;

/// <summary>Represents logins that include an identity provider.</summary>
/// <param name="OpenId">The identity provider.</param>
/// <param name="TakesPasswords">Whether users can also give the name and password of a user of the cluster.</param>
internal sealed record OpenIdLogins(OpenIdOptions OpenId, bool TakesPasswords = true) : WebLogins(TakesPasswords);
