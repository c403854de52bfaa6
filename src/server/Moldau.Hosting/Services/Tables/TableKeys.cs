using Moldau.Metadata.Configuration;
using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Hosting.Services.Tables;

/// <summary>Declares the keys of the worker that writes topics as tables, which Kafka does not have.</summary>
internal static class TableKeys
{
    /// <summary>The prefix of all keys of the worker.</summary>
    public const string Prefix = "moldau.tables.";

    /// <summary>The prefix of the keys of their object stores.</summary>
    public const string StorePrefix = Prefix + "storage.";

    public static readonly KeySection Section = new("Tables (only in Moldau)")
    {
        OpenPrefixes = [StorePrefix, TableCatalogKeys.Prefix],
        Appendix = (
            "REST catalog for tables",
            "These keys are set in the file of a node or worker with the prefix `moldau.tables.catalog.NAME.`, where `NAME` is the catalog "
                + "in the destinations of [tables](tables.md#rest-catalogs).",
            TableCatalogKeys.All
        ),
    };

    public static readonly ConfigKey<IReadOnlyList<string>?> Places = Section.List(
        "moldau.tables.places",
        [],
        null,
        Medium(
            ReadOnly,
            "The warehouse locations: directories and object storage URLs under which tables may be written, the same on all workers. With one, a broker of `moldau start` or `moldau dev` runs a worker. Their credentials are the object store settings with the prefix `moldau.tables.`, such as `moldau.tables.storage.aws.access.key.id`."
        )
    );

    public static readonly ConfigKey<long> MemoryBytes = Section.Long(
        "moldau.tables.memory.bytes",
        128 * 1024 * 1024,
        ConfigRule.AtLeast(8 * 1024 * 1024),
        Low(ReadOnly, "The memory for rows, which the tables of a worker share. More gives larger files.")
    );

    public static readonly ConfigKey<int> SessionTimeoutMs = Section.Int(
        "moldau.tables.session.timeout.ms",
        15_000,
        ConfigRule.Between(1000, 1_800_000),
        Low(
            ReadOnly,
            "The time after which other workers take over the tables of a silent one. Brokers refuse less than `group.min.session.timeout.ms`."
        )
    );

    public static readonly ConfigKey<string?> RegistryUrl = Section.String(
        "moldau.tables.registry.url",
        null,
        null,
        Low(ReadOnly, "The addresses of the schema registry for tables. Not set: the worker reads the cluster's own topic `_schemas`.")
    );

    public static readonly ConfigKey<string?> RegistryLogin = Section.Password(
        "moldau.tables.registry.user.info",
        Low(ReadOnly, "`USER:PASSWORD` for `moldau.tables.registry.url`.")
    );

    public static readonly ConfigKey<string?> RegistryToken = Section.Password(
        "moldau.tables.registry.token",
        Low(ReadOnly, "A bearer token for `moldau.tables.registry.url`.")
    );

    public static readonly ConfigKey<string?> RegistryAuthorities = Section.String(
        "moldau.tables.registry.ca.location",
        null,
        null,
        Low(
            ReadOnly,
            "A PEM file with the CA certificates of an `https` address in `moldau.tables.registry.url`. Not set: those of the system."
        )
    );
}
