namespace Moldau.Protocol;

/// <summary>Finds the most similar name for a misspelled one.</summary>
public static class NearestName
{
    private const int NameLengthMax = 256;

    /// <summary>Returns the candidate with the smallest edit distance, if that is at most a quarter of the length, or 2.</summary>
    public static string? Among(IEnumerable<string> candidates, string text) => Among(candidates, text, Math.Max(2, text.Length / 4));

    /// <summary>Returns the candidate with the smallest edit distance, if that is at most <paramref name="editsMax"/>.</summary>
    public static string? Among(IEnumerable<string> candidates, string text, int editsMax)
    {
        if (text.Length > NameLengthMax)
            return null;
        (string Name, int Edits)? best = null;
        foreach (string candidate in candidates)
        {
            int edits = Edits(candidate, text);
            if (best is null || edits < best.Value.Edits)
                best = (candidate, edits);
        }

        return best is { } found && found.Edits <= editsMax ? found.Name : null;
    }

    private static int Edits(string a, string b)
    {
        int[] previous = new int[b.Length + 1],
            current = new int[b.Length + 1];
        for (int j = 0; j <= b.Length; j++)
            previous[j] = j;
        for (int i = 1; i <= a.Length; i++)
        {
            current[0] = i;
            for (int j = 1; j <= b.Length; j++)
            {
                int replace = previous[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
                current[j] = Math.Min(replace, Math.Min(previous[j], current[j - 1]) + 1);
            }

            (previous, current) = (current, previous);
        }

        return previous[b.Length];
    }
}
