using Moldau.Metadata.Configuration;
using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Hosting.Services.Tables;

/// <summary>Declares the keys of an Iceberg REST catalog, which follow <see cref="Prefix"/>, the catalog's name and a dot.</summary>
internal static class TableCatalogKeys
{
    /// <summary>The prefix before the name of a catalog.</summary>
    public const string Prefix = "moldau.tables.catalog.";

    private static readonly KeySection Section = new("REST catalog");

    public static readonly ConfigKey<string?> Address = Text("uri", "The address of the catalog, without `/v1`. Required.");

    public static readonly ConfigKey<string?> Warehouse = Text("warehouse", "The warehouse that the catalog is asked for.");

    public static readonly ConfigKey<string?> PathPrefix = Text(
        "prefix",
        "The prefix of the catalog's paths, unless the catalog names one."
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> Namespaces = Section.List(
        "namespaces",
        [],
        null,
        Low(ReadOnly, "The namespaces in which tables may be written, with dots between their levels. Empty: all.")
    );

    public static readonly ConfigKey<string?> Location = Text(
        "location",
        "The folder below which new tables get `NAMESPACE/TABLE`. Not set: the catalog chooses."
    );

    public static readonly ConfigKey<string?> Token = Secret("token", "A bearer token.");

    public static readonly ConfigKey<string?> Credential = Secret("credential", "`ID:SECRET` of an OAuth client.");

    public static readonly ConfigKey<string?> TokenAddress = Text(
        "token.uri",
        "Where the OAuth client gets tokens. Not set: `v1/oauth/tokens` of the catalog."
    );

    public static readonly ConfigKey<string?> Scope = Text("scope", "The scope of the OAuth client. Not set: `catalog`.");

    public static readonly ConfigKey<string?> SigningRegion = Text(
        "signing.region",
        "The region for which requests are signed with SigV4."
    );

    public static readonly ConfigKey<string?> SigningName = Text(
        "signing.name",
        "The service for which they are signed, such as `glue`. Not set: `execute-api`."
    );

    public static readonly ConfigKey<string?> AccessKeyId = Text(
        "access.key.id",
        "The id of the signing key. Not set: the default chain of the AWS SDK, which includes variables and IAM roles."
    );

    public static readonly ConfigKey<string?> SecretAccessKey = Secret("secret.access.key", "The secret of `access.key.id`.");

    public static readonly ConfigKey<string?> SessionToken = Secret("session.token", "The session token of a temporary `access.key.id`.");

    /// <summary>Gets the keys above.</summary>
    public static ConfigCatalog All { get; } = new("table catalog", Section);

    private static ConfigKey<string?> Text(string name, string documentation) =>
        Section.String(name, null, null, Low(ReadOnly, documentation));

    private static ConfigKey<string?> Secret(string name, string documentation) => Section.Password(name, Low(ReadOnly, documentation));
}
