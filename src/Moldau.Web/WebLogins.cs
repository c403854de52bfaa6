using Moldau.Hosting.Services.Web;

namespace Moldau.Web;

/// <summary>Represents how visitors of the web console log in.</summary>
/// <param name="TakesPasswords">Whether they can give the name and password of a user of the cluster.</param>
/// <param name="OpenId">The identity provider where they can log in; null if there is none.</param>
internal sealed record WebLogins(bool TakesPasswords = true, OpenIdOptions? OpenId = null);
