using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Metadata.Configuration;

/// <summary>Declares the keys of topic policies: one dynamic config of the cluster for each prefix.</summary>
public static class PolicyKeys
{
    /// <summary>
    /// The start of the names, before a dot and the prefix. DescribeConfigs of a topic that asks for this name gets the topic's policy.
    /// </summary>
    public const string Stem = "moldau.topic.policy";

    /// <summary>The name of the policy for all topics.</summary>
    public const string AllTopics = "*";

    /// <summary>Gets the declaration that all these keys share.</summary>
    public static ConfigKey<string?> Policy { get; } =
        new KeySection("Topic policies").String(
            Stem,
            null,
            null,
            High(ClusterWide, "The bounds and defaults for the topics with a prefix.")
        );

    /// <summary>Returns whether a name is that of a policy, valid or not.</summary>
    public static bool IsKey(string name) => name.StartsWith(Stem, StringComparison.Ordinal);

    /// <summary>Returns the key for a prefix, or for <see cref="AllTopics"/>.</summary>
    public static string KeyOf(string policy) => $"{Stem}.{policy}";

    /// <summary>Returns the prefix or <see cref="AllTopics"/> in a key; null if it has none.</summary>
    public static string? PolicyIn(string key) => IsKey(key) && key[Stem.Length..] is ['.', _, ..] rest ? rest[1..] : null;
}
