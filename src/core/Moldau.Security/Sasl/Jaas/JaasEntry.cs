namespace Moldau.Security.Sasl.Jaas;

/// <summary>
/// Represents a login module in a JAAS configuration, such as <c>org.apache.kafka.common.security.plain.PlainLoginModule required
/// username="alice" password="…";</c>.
/// </summary>
/// <param name="Module">The Java class of the module.</param>
/// <param name="Options">The options. Values may be secrets.</param>
public sealed record JaasEntry(string Module, IReadOnlyDictionary<string, string> Options)
{
    private const string UserPrefix = "user_";

    /// <summary>Gets whether the module is that of PLAIN, whose options are the users of a server.</summary>
    public bool IsPlain => Module.EndsWith(".PlainLoginModule", StringComparison.Ordinal);

    /// <summary>Gets whether the module is that of Kerberos.</summary>
    public bool IsKerberos => Module.EndsWith(".Krb5LoginModule", StringComparison.Ordinal);

    /// <summary>Gets whether the module is that of OAUTHBEARER.</summary>
    public bool IsOAuth => Module.EndsWith(".OAuthBearerLoginModule", StringComparison.Ordinal);

    /// <summary>Returns an option; null if it is missing.</summary>
    public string? Option(string name) => Options.GetValueOrDefault(name);

    /// <summary>Returns the password of a user of a server, from the option <c>user_NAME</c>; null if there is no such user.</summary>
    public string? PasswordOf(string user) => Option(UserPrefix + user);

    /// <summary>Returns the module without its options.</summary>
    public override string ToString() => Module;
}
