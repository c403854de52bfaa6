using System.Text.RegularExpressions;
using Moldau.Declarative;

namespace Moldau.Operations.Formats;

/// <summary>Parses <c>KEY=VALUE</c> arguments.</summary>
internal static partial class KeyValueParser
{
    public static KeyValuePair<string, string> Parse(string option, string text)
    {
        int equals = text.IndexOf('=');
        return equals > 0
            ? new(text[..equals].Trim(), text[(equals + 1)..])
            : throw new UsageException($"{option} {text}: expected KEY=VALUE");
    }

    /// <summary>Parses configuration keys and their values. Sizes and durations may have a unit, as <c>20M</c> and <c>3d</c>.</summary>
    public static Dictionary<string, string> ParseConfigs(string option, IEnumerable<string> texts)
    {
        Dictionary<string, string> pairs = ParseAll(option, texts);
        foreach ((string key, string value) in pairs)
            pairs[key] = WithoutUnit(key, value);
        return pairs;
    }

    /// <summary>
    /// Returns <c>KEY=VALUE</c> texts for a node, whose configuration has no units. Texts of another form stay as they are.
    /// </summary>
    public static string[] ForNode(IEnumerable<string>? texts) =>
        [
            .. (texts ?? []).Select(static text =>
                text.Split('=', 2) is [var key, var value] ? $"{key}={WithoutUnit(key.Trim(), value)}" : text
            ),
        ];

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

    /// <summary>Splits a line of pairs. A comma or a blank separates them only before a key, because values can be lists.</summary>
    public static string[] Split(string line) => [.. BeforeKey().Split(line.Trim().Trim(',')).Where(static pair => pair.Length > 0)];

    /// <summary>Returns the value of a key in bytes or milliseconds if it has a unit; otherwise as it is.</summary>
    public static string WithoutUnit(string key, string value)
    {
        if (key.EndsWith(".ms", StringComparison.Ordinal))
            return DurationText.TryParse(value.Trim(), out TimeSpan duration) ? $"{(long)duration.TotalMilliseconds}" : value;
        return IsSize(key) && !value.All(char.IsAsciiDigit) && ByteSize.TryParse(value, out long bytes) ? $"{bytes}" : value;
    }

    // Kafka's names tell which numbers are sizes: segment.bytes, log.cleaner.dedupe.buffer.size, leader.replication.throttled.rate.
    private static bool IsSize(string key) =>
        key.Contains("bytes", StringComparison.Ordinal)
        || key.EndsWith("buffer.size", StringComparison.Ordinal)
        || key.EndsWith("receive.size", StringComparison.Ordinal)
        || key.EndsWith("throttled.rate", StringComparison.Ordinal);

    [GeneratedRegex(@"[,\s]+(?=[\w.-]+\s*=)")]
    private static partial Regex BeforeKey();
}
