namespace Moldau.Web.Schemas;

/// <summary>Finds the lines in which two texts differ.</summary>
internal static class LineChanges
{
    public const string Same = " ",
        Added = "+",
        Removed = "-";

    /// <summary>
    /// The table has the square of it. Of longer texts, all lines between the first change and the last one count as changed.
    /// </summary>
    private const int ComparedLinesMax = 2000;

    /// <summary>Returns the lines of both texts in order, each with its sign.</summary>
    public static IEnumerable<(string Sign, string Line)> Find(string[] earlier, string[] later)
    {
        int start = 0,
            end = 0,
            shorter = Math.Min(earlier.Length, later.Length);
        while (start < shorter && earlier[start] == later[start])
            start++;
        while (end < shorter - start && earlier[^(end + 1)] == later[^(end + 1)])
            end++;
        return
        [
            .. later[..start].Select(static line => (Same, line)),
            .. Compare(earlier[start..^end], later[start..^end]),
            .. later[^end..].Select(static line => (Same, line)),
        ];
    }

    private static IEnumerable<(string Sign, string Line)> Compare(string[] earlier, string[] later)
    {
        int[,] common = Math.Max(earlier.Length, later.Length) > ComparedLinesMax ? new int[0, 0] : CountCommon(earlier, later);
        int i = 0,
            j = 0;
        while (i < earlier.Length || j < later.Length)
        {
            bool isKnown = common.Length > 0 && i < earlier.Length && j < later.Length;
            if (isKnown && earlier[i] == later[j])
            {
                yield return (Same, later[j++]);
                i++;
            }
            else if (i < earlier.Length && (!isKnown || common[i + 1, j] >= common[i, j + 1]))
            {
                yield return (Removed, earlier[i++]);
            }
            else
            {
                yield return (Added, later[j++]);
            }
        }
    }

    // The number of lines that two texts have in common, from each pair of lines to their ends.
    private static int[,] CountCommon(string[] earlier, string[] later)
    {
        int[,] common = new int[earlier.Length + 1, later.Length + 1];
        for (int i = earlier.Length - 1; i >= 0; i--)
        {
            for (int j = later.Length - 1; j >= 0; j--)
                common[i, j] = earlier[i] == later[j] ? common[i + 1, j + 1] + 1 : Math.Max(common[i + 1, j], common[i, j + 1]);
        }

        return common;
    }
}
