namespace Moldau.Streams.Disk;

/// <summary>Chooses the tables to merge or to drop. Tables are listed with the newest one first.</summary>
internal static class MergePolicy
{
    /// <summary>The number of tables from which writes wait for merges, because each read has to ask all of them.</summary>
    public const int TablesMax = 24;

    private const int MergedMin = 4;

    /// <summary>
    /// Returns neighbours of which none is larger than the newer ones together, with some slack. So a byte is written about once for each
    /// factor of four by which the store is larger than its memory. Returns null if there are fewer than four.
    /// </summary>
    public static TableFile[]? ToMerge(TableFile[] tables)
    {
        for (int first = 0; first + MergedMin <= tables.Length; first++)
        {
            int end = first + 1;
            for (long sum = tables[first].Description.Bytes; end < tables.Length && tables[end].Description.Bytes <= sum + (sum / 4); end++)
                sum += tables[end].Description.Bytes;
            if (end - first >= MergedMin)
                return tables[first..end];
        }

        return tables.Length > TablesMax / 2 ? tables[..MergedMin] : null;
    }

    /// <summary>Returns the tables whose keys are all deleted by ranges of newer ones: expired windows cost neither reads nor writes.</summary>
    public static TableFile[] ToDrop(TableFile[] tables)
    {
        List<TableFile> dropped = [];
        KeyRangeSet deleted = KeyRangeSet.Empty;
        foreach (TableFile table in tables)
        {
            if (table.IsWithin(deleted) && (table == tables[^1] || table.Deleted.All.All(deleted.Covers)))
                dropped.Add(table);
            else if (!table.Deleted.IsEmpty)
                deleted = deleted.With(table.Deleted.All);
        }

        return [.. dropped];
    }
}
