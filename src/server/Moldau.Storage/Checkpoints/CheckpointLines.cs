using System.Globalization;

namespace Moldau.Storage.Checkpoints;

/// <summary>Reads the format that Kafka's checkpoint files share: a version line, a count line, and that many entries.</summary>
internal struct CheckpointLines(string path, string text)
{
    private int position;

    /// <summary>Gets the text after the lines that were read.</summary>
    public readonly string Rest => text[Math.Min(position, text.Length)..];

    /// <summary>Reads version and count. Returns the count.</summary>
    public int Header()
    {
        string version = Next();
        if (version != "0")
            throw new CheckpointException(path, $"version '{Printable(version)}' is unknown");
        string line = Next();
        if (!int.TryParse(line, NumberStyles.None, CultureInfo.InvariantCulture, out int count))
            throw Malformed(line);
        return count;
    }

    /// <summary>Returns the next line.</summary>
    public string Next()
    {
        if (position >= text.Length)
            throw new CheckpointException(path, "fewer entries than its count says");
        int end = text.IndexOf('\n', position);
        if (end < 0)
            end = text.Length;
        string line = text[position..end].TrimEnd('\r');
        position = end + 1;
        return line;
    }

    /// <summary>Throws if anything follows.</summary>
    public readonly void End()
    {
        if (position < text.Length)
            throw new CheckpointException(path, "more entries than its count says");
    }

    /// <summary>Returns the exception for a line that is not an entry.</summary>
    public readonly CheckpointException Malformed(string line) => new(path, $"malformed line '{Printable(line)}'");

    // A damaged file may have any bytes, and they end up in the log and in events.
    private static string Printable(string line) => string.Concat(line.Take(80).Select(static c => c is >= ' ' and <= '~' ? c : '?'));
}
