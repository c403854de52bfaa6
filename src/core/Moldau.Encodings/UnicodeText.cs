namespace Moldau.Encodings;

/// <summary>Decodes text files, and finds the text that a file in another encoding leaves.</summary>
public static class UnicodeText
{
    /// <summary>The cause and the remedy for text that is not <see cref="IsIntact">intact</see>.</summary>
    public const string Problem = "the text is not UTF-8. Save it as UTF-8";

    /// <summary>Decodes UTF-8, or the encoding that a byte order mark names. Invalid bytes become U+FFFD.</summary>
    public static string Decode(ReadOnlyMemory<byte> file)
    {
        using var reader = new StreamReader(new ReadOnlyMemoryStream(file));
        return reader.ReadToEnd();
    }

    /// <summary>Returns false if a text has U+FFFD, as after Latin-1, or NUL, as after UTF-16 without a byte order mark.</summary>
    public static bool IsIntact(ReadOnlySpan<char> text) => IndexOfDamage(text) < 0;

    /// <summary>Returns <see cref="Problem"/> with the first line that is not intact; null if all are.</summary>
    public static string? FindProblem(string text) =>
        IndexOfDamage(text) is >= 0 and var at ? $"line {text[..at].ReplaceLineEndings("\n").Count('\n') + 1}: {Problem}" : null;

    private static int IndexOfDamage(ReadOnlySpan<char> text) => text.IndexOfAny('\uFFFD', '\0');
}
