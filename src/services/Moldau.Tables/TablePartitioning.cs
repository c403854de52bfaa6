namespace Moldau.Tables;

/// <summary>Describes how the rows of a table are divided among files, so that queries skip most of them.</summary>
/// <param name="Kind">The function of the column.</param>
/// <param name="Column">The column, with dots between the names of nested ones; null for the time of the record.</param>
public sealed record TablePartitioning(PartitionKind Kind, string? Column = null)
{
    /// <summary>Parses <c>none</c>, <c>day</c>, <c>hour</c>, <c>day(COLUMN)</c>, <c>hour(COLUMN)</c> or <c>value(COLUMN)</c>.</summary>
    /// <exception cref="TableException">The text is none of these.</exception>
    public static TablePartitioning Parse(string text)
    {
        string[] parts = text.Split('(', 2, StringSplitOptions.TrimEntries);
        string? column = parts is [_, [_, .., ')'] rest] ? rest[..^1].Trim() : null;
        return (parts[0].ToLowerInvariant(), parts.Length, column) switch
        {
            ("none", 1, _) => new(PartitionKind.None),
            ("day", 1, _) or ("day", _, not null) => new(PartitionKind.Day, column),
            ("hour", 1, _) or ("hour", _, not null) => new(PartitionKind.Hour, column),
            ("value", _, not null) => new(PartitionKind.Value, column),
            _ => throw new TableException(
                TableFailure.Invalid,
                $"'{text}' is no partitioning: expected none, day, hour, day(COLUMN), hour(COLUMN) or value(COLUMN)"
            ),
        };
    }

    /// <summary>Returns the text that <see cref="Parse"/> reads.</summary>
    public override string ToString() => Kind.ToString().ToLowerInvariant() + (Column is null ? "" : $"({Column})");
}

/// <summary>Specifies the function by which a table is partitioned.</summary>
public enum PartitionKind
{
    /// <summary>The table is not partitioned.</summary>
    None,

    /// <summary>The day of a timestamp or date, in UTC.</summary>
    Day,

    /// <summary>The hour of a timestamp.</summary>
    Hour,

    /// <summary>The value of a column with text, integers, booleans or dates.</summary>
    Value,
}
