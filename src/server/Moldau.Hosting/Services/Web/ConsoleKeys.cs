using Moldau.Metadata.Configuration;
using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Hosting.Services.Web;

/// <summary>Declares the keys of the web console.</summary>
internal static class ConsoleKeys
{
    public static readonly KeySection Section = new("Web console (only in Moldau)");

    public static readonly ConfigKey<string?> Listener = Section.String(
        "moldau.console.listener",
        null,
        null,
        Medium(
            ReadOnly,
            "Where `moldau start` or `moldau dev` serves the web console: a port on this machine, such as `8080`, "
                + "or `https://0.0.0.0:8443` for others, who have to log in. Not set: nowhere."
        )
    );

    public static readonly ConfigKey<string?> Name = Section.String(
        "moldau.console.name",
        null,
        null,
        Low(ReadOnly, "The name of the cluster on every page of the web console, such as `production`. Not set: the id of the cluster.")
    );

    public static readonly ConfigKey<string?> Color = Section.String(
        "moldau.console.color",
        "gray",
        ConfigRule.OneOf("gray", "red", "orange", "yellow", "green", "blue", "purple"),
        Low(ReadOnly, "The colour of the head and the icon of the web console, so that production does not look like test.")
    );

    public static readonly ConfigKey<int> WaitMs = Section.Int(
        "moldau.console.wait.ms",
        2000,
        ConfigRule.Between(100, 600_000),
        Low(ReadOnly, "How long a silent broker may delay a page of the web console, which then shows what the others know.")
    );

    public static readonly ConfigKey<string?> ConnectUrl = Section.Password(
        "moldau.console.connect.url",
        Low(
            ReadOnly,
            "The address of a Connect worker, which may contain `USER:PASSWORD@`. Users of the web console then see its connectors with Describe on the cluster, and pause, resume and restart them with Alter."
        )
    );

    public static readonly ConfigKey<string?> Url = Section.String(
        "moldau.console.url",
        null,
        null,
        Low(
            ReadOnly,
            "The address at which browsers reach the web console, such as `https://kafka.example/console/`. "
                + "Needed with `moldau.console.oidc.issuer`, which sends them back there."
        )
    );

    public static readonly ConfigKey<string?> OidcIssuer = Section.String(
        "moldau.console.oidc.issuer",
        null,
        null,
        Low(
            ReadOnly,
            "The URL of an identity provider (OpenID Connect) where users of the web console can log in. "
                + "A listener for clients has to accept its access tokens with OAUTHBEARER."
        )
    );

    public static readonly ConfigKey<string?> OidcClientId = Section.String(
        "moldau.console.oidc.client.id",
        null,
        null,
        Low(ReadOnly, "The name under which the identity provider knows the web console.")
    );

    public static readonly ConfigKey<string?> OidcClientSecret = Section.Password(
        "moldau.console.oidc.client.secret",
        Low(ReadOnly, "The secret of the web console at the identity provider. Not set: it has none.")
    );

    public static readonly ConfigKey<string?> OidcScope = Section.String(
        "moldau.console.oidc.scope",
        "openid offline_access",
        null,
        Low(
            ReadOnly,
            "What the web console asks the identity provider for. `offline_access` lets a login last longer than one access token."
        )
    );
}
