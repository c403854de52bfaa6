using Moldau.Metadata.Configuration;

namespace Moldau.Metadata.Policies;

/// <summary>Represents the configs of a topic by their effect, so that no key gets around the bound of another one.</summary>
/// <param name="Own">The values that are set on the topic.</param>
/// <param name="Inherited">Returns the value of a key for topics that do not set it.</param>
public sealed record TopicValues(IReadOnlyDictionary<string, string> Own, Func<ConfigKey, string?> Inherited)
{
    private const string Unlimited = "-1";

    /// <summary>The value of a local retention that follows the whole retention.</summary>
    private const string AsWhole = "-2";

    /// <summary>Gets the <c>retention.bytes</c> of a partition; null if it is unlimited.</summary>
    public long? RetentionBytes => ConfigText.TryWhole(this[TopicKeys.RetentionBytes] ?? "", out long bytes) && bytes >= 0 ? bytes : null;

    /// <summary>Gets whether <c>cleanup.policy</c> is empty, so that no record is ever removed.</summary>
    public bool KeepsEverything => Text(TopicKeys.CleanupPolicy) is "";

    /// <summary>Gets the value that is in effect for a key; null if it has none.</summary>
    public string? this[ConfigKey key]
    {
        get
        {
            if ((key == TopicKeys.RetentionMs || key == TopicKeys.RetentionBytes) && KeepsEverything)
                return Unlimited;
            if (key == TopicKeys.SegmentBytes && Text(TopicKeys.InternalSegmentBytes) is { } overriding)
                return overriding;
            return WholeOf(key) is { } whole && Text(key) == AsWhole ? this[whole] : Text(key);
        }
    }

    /// <summary>Returns the key of the whole retention for one of the local retention; null for other keys.</summary>
    internal static ConfigKey? WholeOf(ConfigKey key)
    {
        if (key == TopicKeys.LocalRetentionMs)
            return TopicKeys.RetentionMs;
        return key == TopicKeys.LocalRetentionBytes ? TopicKeys.RetentionBytes : null;
    }

    private string? Text(ConfigKey key) => (Own.GetValueOrDefault(key.Name) ?? Inherited(key)) is { } text ? key.Normalize(text) : null;
}
