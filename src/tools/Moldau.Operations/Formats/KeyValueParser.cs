namespace Moldau.Operations.Formats;

/// <summary>Parses <c>KEY=VALUE</c> arguments.</summary>
internal static class KeyValueParser
{
    public static KeyValuePair<string, string> Parse(string option, string text)
    {
        int equals = text.IndexOf('=');
        return equals > 0
            ? new(text[..equals].Trim(), text[(equals + 1)..])
            : throw new UsageException($"{option} {text}: expected KEY=VALUE");
    }

    /// <summary>Parses configuration keys and their values. Sizes may have a unit, as <c>segment.bytes=20M</c>.</summary>
    public static Dictionary<string, string> ParseConfigs(string option, IEnumerable<string> texts)
    {
        Dictionary<string, string> pairs = ParseAll(option, texts);
        foreach ((string key, string value) in pairs)
            pairs[key] = InBytes(key, value);
        return pairs;
    }

    /// <summary>
    /// Returns <c>KEY=VALUE</c> texts for a node, whose configuration has sizes in bytes only. Texts of another form stay as they are.
    /// </summary>
    public static string[] ForNode(IEnumerable<string>? texts) =>
        [.. (texts ?? []).Select(static text => text.Split('=', 2) is [var key, var value] ? $"{key}={InBytes(key.Trim(), value)}" : text)];

    public static Dictionary<string, string> ParseAll(string option, IEnumerable<string> texts)
    {
        Dictionary<string, string> pairs = new(StringComparer.Ordinal);
        foreach (string text in texts)
        {
            (string key, string value) = Parse(option, text);
            pairs[key] = value;
        }

        return pairs;
    }

    private static string InBytes(string key, string value) =>
        IsSize(key) && !value.All(char.IsAsciiDigit) && ByteSize.TryParse(value, out long bytes) ? $"{bytes}" : value;

    // Kafka's names tell which numbers are sizes: segment.bytes, log.cleaner.dedupe.buffer.size, leader.replication.throttled.rate.
    private static bool IsSize(string key) =>
        key.Contains("bytes", StringComparison.Ordinal)
        || key.EndsWith("buffer.size", StringComparison.Ordinal)
        || key.EndsWith("receive.size", StringComparison.Ordinal)
        || key.EndsWith("throttled.rate", StringComparison.Ordinal);
}
