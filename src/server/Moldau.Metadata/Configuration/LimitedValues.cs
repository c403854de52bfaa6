namespace Moldau.Metadata.Configuration;

/// <summary>Finds values that Kafka accepts and that do less here than they say.</summary>
public static class LimitedValues
{
    /// <summary>Returns what is different, as a sentence; null if the value has its full effect.</summary>
    /// <param name="key">The key.</param>
    /// <param name="text">A valid value.</param>
    /// <param name="isDynamic">Whether the value was set on a running cluster, and not in the file of a node.</param>
    public static string? Note(ConfigKey key, string text, bool isDynamic)
    {
        string? limit =
            key.Name == LogKeys.MaxDecompressedMessageBytes.Name
            && ConfigText.TryWhole(text, out long bytes)
            && bytes > Moldau.Protocol.Limits.DecompressedBatchBytes
                ? $"batches of more than {Moldau.Protocol.Limits.DecompressedBatchBytes} bytes after decompression are refused all the same"
            : key == ReplicationKeys.ReplicaSelectorClass && key.Normalize(text) is not ("" or ReplicationKeys.RackAwareReplicaSelector)
                ? $"consumers read from the leader, because only {ReplicationKeys.RackAwareReplicaSelector} is available"
            : key == LogKeys.NumRecoveryThreadsPerDataDir && isDynamic
                ? "it applies when a running node stops; at the start only the value in the file of the node does"
            : null;
        return limit is null ? null : $"{key.Name}={key.Normalize(text)}: {limit}";
    }
}
