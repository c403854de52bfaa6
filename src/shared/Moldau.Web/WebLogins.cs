namespace Moldau.Web;

/// <summary>Represents how the users of a site log in.</summary>
/// <param name="TakesPasswords">Whether they can give the name and password of a user of the cluster.</param>
internal record WebLogins(bool TakesPasswords = true);
