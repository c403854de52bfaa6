using System.Globalization;
using Moldau.Load.Compare.Report;

namespace Moldau.Load.Chart;

/// <summary>Reads figures from the tables of bench/RESULTS.md that compare Moldau with Apache Kafka.</summary>
internal static class ResultTables
{
    /// <summary>Returns the medians of both brokers in one row.</summary>
    /// <param name="page">The text of the page.</param>
    /// <param name="cell">The first column, up to its colon.</param>
    /// <param name="figure">The second column.</param>
    /// <exception cref="InvalidOperationException">The row is missing or ambiguous, or one of its figures cannot be used.</exception>
    public static (Median Moldau, Median Kafka) Read(string page, string cell, string figure)
    {
        string place = $"bench/RESULTS.md, {cell}, \"{figure}\"";
        string[][] rows = [.. Rows(page).Where(row => row[0].Split(':')[0] == cell && row[1] == figure)];
        return rows is [var found]
            ? (Parse(found[2], place), Parse(found[3], place))
            : throw new InvalidOperationException($"{place}: the chart needs one such row, and there are {rows.Length}");
    }

    private static IEnumerable<string[]> Rows(string page)
    {
        string[]? header = null;
        string cell = "";
        foreach (string line in page.Split('\n', StringSplitOptions.TrimEntries))
        {
            if (!line.StartsWith('|'))
            {
                header = null;
                continue;
            }

            string[] row = line.Split('|', StringSplitOptions.TrimEntries)[1..^1];
            header ??= row;
            if (header is ["figure", "one Kafka broker", "one Moldau node", ..])
                yield return ["`everyday`", row[0], row[2], row[1]];
            if (row.Length < 4 || !ComparesBrokers(header))
                continue;

            // Only the first row of a cell names the cell.
            cell = row[0].Length > 0 ? row[0] : cell;
            yield return [cell, .. row[1..]];
        }
    }

    private static bool ComparesBrokers(string[] header) =>
        header is [_, _, var ours, var peers, ..]
        && ours.StartsWith("Moldau", StringComparison.Ordinal)
        && peers.StartsWith("Apache Kafka", StringComparison.Ordinal);

    private static Median Parse(string field, string place)
    {
        if (field.Contains(ComparisonTable.CompilingMark.Trim(), StringComparison.Ordinal))
            throw new InvalidOperationException($"{place}: the JIT compiler was still busy. Warm up for longer, or chart another figure");

        // The minimum and maximum follow in brackets.
        string text = field.Split(" (")[0];
        return double.TryParse(text, NumberStyles.Number, CultureInfo.InvariantCulture, out double value) && value > 0
            ? new Median(value, text)
            : throw new InvalidOperationException($"{place}: the chart needs a positive number, and not \"{field}\"");
    }
}

/// <summary>Represents a figure of one broker.</summary>
/// <param name="Value">The number.</param>
/// <param name="Text">The number as the table shows it.</param>
internal readonly record struct Median(double Value, string Text);
