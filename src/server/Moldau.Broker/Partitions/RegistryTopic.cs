using Moldau.Client.Admin;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Partitions;

/// <summary>Describes the topic of the schema registry, and who may write to it (docs/design/who-is-in-charge.md#fenced-writer).</summary>
internal static class RegistryTopic
{
    public const string Name = ServiceTopics.Schemas;

    /// <summary>The transactional id with which registries write.</summary>
    public const string TransactionalId = "moldau-schema-registry";

    /// <summary>The error message for other producers.</summary>
    public const string Refusal =
        $"only Moldau's schema registry writes to '{Name}' on this node, because a second writer could give one id to two schemas. Change schemas through the registry. To write with another registry or a mirror, start the brokers without moldau.registry.listener (--registry)";

    /// <summary>Returns whether a batch comes from a registry.</summary>
    public static bool IsOwn(ReadOnlySpan<byte> batch, string? transactionalId) =>
        transactionalId == TransactionalId && UnvalidatedBatch.IsTransactional(batch);

    /// <summary>Returns whether only the registry may write to a topic on a node.</summary>
    public static bool IsGuarded(string topic, ConfigValues values) =>
        topic == Name && values.Get(MoldauKeys.RegistryListener) is { Length: > 0 };
}
