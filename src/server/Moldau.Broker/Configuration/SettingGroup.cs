using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Configuration;

/// <summary>
/// Represents the keys of one cluster-wide feature, which a new broker inherits together (docs/design/services.md#inherited-settings).
/// </summary>
/// <param name="Name">The name in messages and in <see cref="Feature"/>.</param>
/// <param name="Switch">The key that turns the feature on. A node whose own configuration has it inherits nothing of the group.</param>
/// <param name="Others">The other keys, with the default prefixes of plugins. Their values leave the node: never list a credential.</param>
internal sealed record SettingGroup(string Name, ConfigKey Switch, IReadOnlyList<string> Others)
{
    /// <summary>The keys of Aiven's plugin that say where objects are, and how they are written.</summary>
    private static readonly string[] PluginKeys =
    [
        "key.prefix",
        "chunk.size",
        "compression.enabled",
        "compression.heuristic.enabled",
        "custom.metadata.fields.include",
        "storage.backend.class",
        "storage.root",
        "storage.s3.bucket.name",
        "storage.s3.endpoint.url",
        "storage.s3.region",
        "storage.s3.storage.class",
        "storage.s3.path.style.access.enabled",
        "storage.s3.multipart.upload.part.size",
        "storage.s3.server.side.encryption",
        "storage.s3.sse.kms.key.id",
        "storage.aws.certificate.check.enabled",
        "storage.aws.checksum.check.enabled",
        "storage.azure.container.name",
        "storage.azure.account.name",
        "storage.azure.endpoint.url",
        "storage.azure.upload.block.size",
        "storage.azure.encryption.scope",
        "storage.hdfs.root",
        "storage.hdfs.endpoint.url",
        "storage.hdfs.user",
    ];

    /// <summary>Gets the object store and tiered storage. A restored cluster may have origins instead of a store of its own.</summary>
    public static SettingGroup Store { get; } =
        new(
            "store",
            RemoteStorageKeys.RemoteLogStorageSystemEnable,
            [
                MoldauKeys.Store.Name,
                BackupConfigKeys.Origins.Name,
                .. PluginKeys.Select(static key => RemoteStorageKeys.RemoteLogStorageManagerImplPrefix.Default + key),
                .. ConfigCatalog.RemoteLogTopic.Keys.Select(static key =>
                    RemoteStorageKeys.RemoteLogMetadataManagerImplPrefix.Default + key.Name
                ),
            ]
        );

    /// <summary>Gets the groups without those of services, each after those that it needs.</summary>
    public static IReadOnlyList<SettingGroup> OfNode { get; } =
    [
        Store,
        new("origins", BackupConfigKeys.Origins, []) { NeedsStore = true },
        new(
            "backup",
            BackupConfigKeys.Enable,
            [
                BackupConfigKeys.AgeMs.Name,
                BackupConfigKeys.DeletedTopicMs.Name,
                BackupConfigKeys.DeleteDelayMs.Name,
                BackupConfigKeys.SegmentBytes.Name,
                BackupConfigKeys.WindowMs.Name,
                BackupConfigKeys.VerifyIntervalMs.Name,
                BackupConfigKeys.VerifyBytesPerSecond.Name,
            ]
        )
        {
            NeedsStore = true,
            Secret = BackupConfigKeys.Secret,
        },
        new("audit", MoldauKeys.AuditTopic, [MoldauKeys.AuditAllowed.Name]),
    ];

    /// <summary>Gets whether the feature needs <see cref="Store"/>.</summary>
    public bool NeedsStore { get; init; }

    /// <summary>Gets the secret that a node needs in its own configuration if the others have it; null if there is none.</summary>
    public ConfigKey? Secret { get; init; }

    /// <summary>Gets the entry among the supported features with which a broker's registration says that the group is on.</summary>
    public string Feature => $"moldau.uses.{Name}";

    /// <summary>Gets the names of all keys but <see cref="Secret"/>.</summary>
    public IEnumerable<string> Keys => Others.Prepend(Switch.Name);

    /// <summary>Returns whether a configuration turns the feature on.</summary>
    public bool IsOn(ConfigValues values) => Switch is ConfigKey<bool> flag ? values.Get(flag) : values.Text(Switch) is { Length: > 0 };

    /// <summary>Returns whether a configuration turns the feature neither on nor off.</summary>
    public bool IsOpen(ConfigValues values) => !values.Has(Switch) && !(NeedsStore && values.Has(Store.Switch) && !Store.IsOn(values));
}
