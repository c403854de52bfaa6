using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Metadata.Configuration;

/// <summary>
/// Declares the keys of Kafka's authorizer. It is a plugin, so that a broker of Kafka does not count them among its own: they are not in
/// <see cref="ConfigCatalog.Broker"/>.
/// </summary>
public static class AuthorizerKeys
{
    internal static readonly KeySection Section = new("Authorizer");

    public static readonly ConfigKey<string?> SuperUsers = Section.String(
        "super.users",
        "",
        null,
        Medium(
            ReadOnly,
            "Users who may do everything, separated by semicolons: `User:admin;User:CN=node1`. The controllers must be among them."
        )
    );

    public static readonly ConfigKey<bool> AllowEveryone = Section.Bool(
        "allow.everyone.if.no.acl.found",
        false,
        Medium(ReadOnly, "Whether everybody may use a resource that has no access control entries.")
    );
}
