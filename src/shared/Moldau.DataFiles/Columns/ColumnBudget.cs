using System.Diagnostics.CodeAnalysis;
using Moldau.Schemas;

namespace Moldau.DataFiles.Columns;

/// <summary>Counts the memory of a batch's columns, and bounds what one record may add to it.</summary>
internal sealed class ColumnBudget
{
    private const int RowBytesMax = 32 * 1024 * 1024;

    private long limit = long.MaxValue;

    public long Bytes { get; set; }

    /// <summary>Begins a row for a record of some size.</summary>
    public void BeginRow(long recordBytes) => limit = Bytes + RowBytesMax + (3 * recordBytes);

    public void EndRow() => limit = long.MaxValue;

    /// <exception cref="SchemaDataException">The row is too large.</exception>
    public void Spend(int bytes)
    {
        if ((Bytes += bytes) > limit)
            Refuse();
    }

    [DoesNotReturn]
    private static void Refuse() => throw new SchemaDataException($"the record expands to more than {RowBytesMax} bytes of columns");
}
