using System.Collections.Frozen;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Configuration;

/// <summary>
/// Names the keys that decide which records of a topic are removed. If a stored value of one of them is invalid, nothing is removed until
/// it is corrected, since it may have been meant to keep the records. Other invalid values are ignored.
/// </summary>
internal static class DeletionKeys
{
    private static readonly FrozenSet<string> Names = new ConfigKey[]
    {
        TopicKeys.CleanupPolicy,
        TopicKeys.DeleteRetentionMs,
        TopicKeys.MaxCompactionLagMs,
        TopicKeys.MinCleanableDirtyRatio,
        TopicKeys.MinCompactionLagMs,
        TopicKeys.RemoteStorageEnable,
        TopicKeys.RetentionBytes,
        TopicKeys.RetentionMs,
    }
        .SelectMany(static key => key.BrokerKeys.Prepend(key.Name))
        .ToFrozenSet(StringComparer.Ordinal);

    /// <summary>Returns whether a key of a topic, or of a broker from which topics inherit it, is one of them.</summary>
    public static bool Contains(string name) => Names.Contains(name);
}
