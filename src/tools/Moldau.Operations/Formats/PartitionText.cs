using System.Globalization;

namespace Moldau.Operations.Formats;

/// <summary>Parses the selection of a whole topic (<c>TOPIC</c>) or of some of its partitions (<c>TOPIC:0,2</c>).</summary>
internal static class PartitionText
{
    public const string Syntax = "TOPIC[:N,N]";

    /// <summary>Returns the topic, and the numbers of its partitions; null for all.</summary>
    /// <exception cref="UsageException">The text does not match <see cref="Syntax"/>.</exception>
    public static (string Topic, int[]? Numbers) Parse(string text)
    {
        int colon = text.LastIndexOf(':');
        return colon < 0 ? (text, null) : (text[..colon], Array.ConvertAll(text[(colon + 1)..].Split(','), NumberOf));

        int NumberOf(string number) =>
            int.TryParse(number.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
                ? partition
                : throw new UsageException($"{text}: expected {Syntax}");
    }
}
