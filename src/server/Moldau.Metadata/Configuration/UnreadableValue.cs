namespace Moldau.Metadata.Configuration;

/// <summary>
/// Represents a stored value that cannot be parsed. Another program or version has accepted it, and it may mean that data must be kept, so
/// no default may replace it where data could be deleted.
/// </summary>
/// <param name="Name">The key of the topic, group or broker.</param>
/// <param name="Text">The value in text form.</param>
/// <param name="Source">Where the value is set.</param>
/// <param name="Reason">Why the value is invalid.</param>
public readonly record struct UnreadableValue(string Name, string Text, ConfigSource Source, string Reason)
{
    /// <summary>Returns the value with the reason why it is invalid; null if it is valid.</summary>
    internal static UnreadableValue? Find(ConfigKey key, string text, ConfigSource source) =>
        key.Objection(text) is { } reason ? new UnreadableValue(key.Name, key.IsSensitive ? "[hidden]" : text, source, reason) : null;
}
