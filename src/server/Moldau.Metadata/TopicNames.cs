namespace Moldau.Metadata;

/// <summary>Validates topic names and names the internal topics.</summary>
public static class TopicNames
{
    /// <summary>The topic of the metadata log. It cannot be created by request.</summary>
    public const string ClusterMetadata = "__cluster_metadata";

    /// <summary>The topic of groups and committed offsets.</summary>
    public const string ConsumerOffsets = "__consumer_offsets";

    /// <summary>The topic of transactions.</summary>
    public const string TransactionState = "__transaction_state";

    /// <summary>The topic of the state of share partitions.</summary>
    public const string ShareGroupState = "__share_group_state";

    /// <summary>The topic of the segments in tiered storage. As in Kafka it is not internal, because brokers write it as clients.</summary>
    public const string RemoteLogMetadata = "__remote_log_metadata";

    /// <summary>The topic of the definitions and positions of mirrors, which only the nodes create and write.</summary>
    public const string Mirrors = "_moldau_mirrors";

    /// <summary>
    /// Returns whether a topic is internal: clients may not produce to it, and consumers exclude it from pattern subscriptions.
    /// </summary>
    public static bool IsInternal(string name) => name is ConsumerOffsets or TransactionState or ShareGroupState;

    /// <summary>Returns whether a topic keeps the state of the cluster or of a built-in service, which need its configs as they are.</summary>
    public static bool IsOfCluster(string name) =>
        IsInternal(name) || name is RemoteLogMetadata or Mirrors or "_schemas" or "_moldau_tables" or "_moldau_table_status";

    /// <summary>Returns why a name is not allowed, with Kafka's message; null if it is allowed.</summary>
    public static string? Reject(string name)
    {
        if (name.Length == 0)
            return "Topic name is invalid: the empty string is not allowed";
        if (name is "." or "..")
            return $"Topic name is invalid: '{name}' is not allowed";
        if (name.Length > Limits.TopicNameLength)
        {
            return $"Topic name is invalid: the length of '{name}' is longer than the max allowed length {Limits.TopicNameLength}";
        }

        foreach (char c in name)
        {
            if (!char.IsAsciiLetterOrDigit(c) && c is not ('.' or '_' or '-'))
            {
                return $"Topic name is invalid: '{name}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'";
            }
        }

        return null;
    }

    /// <summary>Returns whether a name contains '.' or '_', which Kafka's metric names do not distinguish.</summary>
    public static bool HasCollisionCharacters(string name) => name.AsSpan().ContainsAny('.', '_');

    /// <summary>
    /// Returns the name with '_' for each '.', as in Kafka's metric names. Two topics with the same result cannot coexist.
    /// </summary>
    public static string Unify(string name) => name.Replace('.', '_');
}
