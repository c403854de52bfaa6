namespace Moldau.Connect.Postgres;

/// <summary>Checks that the condition of a snapshot is one SQL expression, which cannot leave the parentheses that it is put in.</summary>
internal static class Condition
{
    private const int LengthMax = 16 * 1024;

    /// <summary>Returns what is wrong with a condition, or null.</summary>
    public static string? FindProblem(string text)
    {
        if (text.Length > LengthMax)
            return Invariant($"it has more than {LengthMax} characters");
        // Whether a backslash escapes a quote depends on the kind of string.
        if (text.Contains("\\'", StringComparison.Ordinal) || text.Contains('\0', StringComparison.Ordinal))
            return "it has a backslash before a quote, or a zero character";
        int depth = 0;
        for (int i = 0; i < text.Length && depth >= 0; i++)
        {
            if (text[i] is '\'' or '"')
            {
                i = text.IndexOf(text[i], i + 1);
                if (i < 0)
                    return "a quote is not closed";
            }
            else if (text.AsSpan(i) is [';' or '$', ..] or ['-', '-', ..] or ['/', '*', ..])
            {
                return "it has a semicolon, a comment or a dollar sign outside quotes";
            }
            else if (text[i] is '(' or ')')
            {
                depth += text[i] == '(' ? 1 : -1;
            }
        }
        return depth == 0 ? null : "its parentheses do not match";
    }
}
