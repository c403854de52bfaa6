namespace Moldau.Security.Sasl;

/// <summary>Prepares text from peers that are not authenticated for log messages.</summary>
public static class SafeText
{
    /// <summary>Returns a name in quotes, shortened, and without characters that could forge a line of the log.</summary>
    public static string Quote(string name) => $"'{OneLine(name, Limits.LoggedNameLength)}'";

    /// <summary>Returns text without line breaks and other control characters, each of which becomes a question mark.</summary>
    /// <param name="text">The text.</param>
    /// <param name="maxLength">The length at which the text is cut.</param>
    public static string OneLine(string text, int maxLength = int.MaxValue)
    {
        string kept = text.Length > maxLength ? text[..maxLength] + "…" : text;
        if (!kept.Any(IsUnsafe))
            return kept;
        return string.Create(kept.Length, kept, static (target, source) =>
        {
            for (int i = 0; i < source.Length; i++)
                target[i] = IsUnsafe(source[i]) ? '?' : source[i];
        });
    }

    private static bool IsUnsafe(char character) => char.IsControl(character) || character is '\u2028' or '\u2029';
}
